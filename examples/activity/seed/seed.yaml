# The topics that `npm start` creates. A number is a partition count.
topics:
  page-views: 3
  searches: 3
  comments: 3
  activity-unreadable: 1
  activity-counts:
    partitions: 1
    config:
      cleanup.policy: compact
  latest-comments:
    partitions: 1
    config:
      cleanup.policy: compact
