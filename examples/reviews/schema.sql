-- After a change to this file, the next start replaces all tables, and fills them from the topics.
-- The unique indexes contain hashes, because PostgreSQL limits an index row to about 2,700 bytes.
create table reviews (
  id text not null, course text not null, account text not null, stars int not null, body text not null,
  written_at timestamptz not null, arrival bigint generated always as identity unique
);
create unique index on reviews (md5(course), md5(id));
create table frauds (like reviews including all, reason text not null);
create table statistics_all_time (
  course text not null, reviews bigint not null, stars bigint not null,
  average numeric generated always as (round(stars::numeric / nullif(reviews, 0), 2)) stored
);
create unique index on statistics_all_time (md5(course));
create table statistics_90_days (like statistics_all_time including all);
