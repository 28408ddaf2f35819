// Package server runs one replica. It serves the API (package api), inbound webhooks
// and metrics, and runs the engine.
//
// This package is meant for import; see docs/embedding.md.
//
// # Background loops
//
//   - Tail: Matches events, 64 tenants at a time. Every 200 ms (--poll) or on wake-up; 25 ms while writers without a
//     tail leave it events, if the database is fast.
//   - Worker: Claims and executes rows. Every 200 ms or on wake-up.
//   - Sweeper: Relays events that a crash left on cards. Every 2 s.
//   - Event outbox: Turns the documents of event_outbox into custom events, and applies those of board_outbox and card_outbox, 32 tenants at a time. Every 1.35 s.
//   - Lane sweep*: Repairs lanes, and releases held rows whose pause has ended. Every 5 s.
//   - Scheduler*: Appends events for cron schedules, and starts "for" for existing cards, 64 triggers at a time. Every 2 s.
//   - Announcer*: Serves rows whose announce_at has come, 64 tenants at a time. Every 2 s or on wake-up.
//   - Janitor*: Deletes old events and finished rows. Every 10 min.
//   - Reaper*: Deletes the data of deleted tenants. Every 15 s.
//   - Fleet*: Counts for the fleet metrics. Every 15 s.
//   - Alerts: Emits the events of problems, for tenants with a trigger for them. Every 10 s.
//   - Poller*: Imports issues and polls the tracker, per connection. Every 5 min (--github-every); 15 s without
//     webhooks, or 4 s on Gitea.
//   - Sockets: Renews the lease of the hook's connection to Slack (ADR 40), or takes it over. Every 2.5 s, per Slack
//     hook with a token.
//   - Membership: Writes this replica's heartbeat, and reads the others'. Every 2 s.
//   - Clock: Measures the database's time. Every 30 s.
//   - Streams: Feeds all of a tenant's open streams with at most two reads per second. Every 0.9 s or on wake-up.
//
// After 10 s without work, the tail and the worker poll only once a second.
//
// Those with an asterisk preferably run on one replica. This saves work; correctness doesn't depend on it.
package server
