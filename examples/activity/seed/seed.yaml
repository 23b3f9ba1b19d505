topics:
  page-views: 3
  searches: 3
  comments: 3
  activity-counts:
    partitions: 1
    config:
      cleanup.policy: compact
  latest-comments:
    partitions: 1
    config:
      cleanup.policy: compact
