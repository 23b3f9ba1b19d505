topics:
  streams-plaintext-input: 1
  streams-wordcount-output: 1
