services:
  second:
    ports: ['29092:29092']
