services:
  kafka:
    ports: ['${PORT}:${PORT}']
    environment:
      SAMSA_TOKEN: ${TOKEN}
