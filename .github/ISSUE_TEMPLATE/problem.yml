name: Problem report
description: Report a bug, or a difference from Apache Kafka
body:
  - type: markdown
    attributes:
      value: Do not describe a security vulnerability here. SECURITY.md says how to report one.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Include the commands or the code, and the complete error message. If you have tried the same with Apache Kafka, say what it did.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Samsa version
      description: The output of `samsa --version`, and the commit if you installed Samsa from Git
    validations:
      required: true
  - type: input
    id: platform
    attributes:
      label: Node.js version and operating system
    validations:
      required: true
  - type: input
    id: client
    attributes:
      label: Client library and version
      description: Name your framework too, such as Spring Boot. Write "none" if you used only Samsa's commands.
      placeholder: kafkajs 2.2.4
    validations:
      required: true
  - type: textarea
    id: trace
    attributes:
      label: Trace
      description: >-
        For a test, run `samsa run --trace traces -- YOUR_TEST_COMMAND`. With `samsa start`, record and save a timeline in
        the console. Attach the HTML file in a ZIP archive. A trace contains the keys, values and headers of your records,
        so attach it only if they can be public.
