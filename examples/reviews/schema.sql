-- After a change to this file, the next start replaces all tables, and fills them from the topics.
create table reviews (
  id text, course text, account text not null, stars int not null, body text not null,
  written_at timestamptz not null,
  primary key (course, id)
);
create table frauds (like reviews including all, reason text not null);
create table statistics_all_time (
  course text primary key, reviews bigint not null, stars bigint not null,
  average numeric generated always as (round(stars::numeric / nullif(reviews, 0), 2)) stored
);
create table statistics_90_days (like statistics_all_time including all);
