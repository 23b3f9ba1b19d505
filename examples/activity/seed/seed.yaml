# The topics that `npm start` creates. A number is a partition count.
topics:
  page-views: 3
  searches: 3
  comments: 3
  # A dead letter adds headers to its record, and must fit even if that was as large as possible.
  activity-unreadable: { partitions: 1, config: { max.message.bytes: 2097152 } }
  activity-counts:
    partitions: 1
    config:
      cleanup.policy: compact
  latest-comments:
    partitions: 1
    config:
      cleanup.policy: compact
