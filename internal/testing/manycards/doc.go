// Package manycards tests that people go first while a rule changes a whole backlog, and that they can stop it. Two
// replicas work on stand-ins that enforce their rate limits. Except in the soak test on MongoDB, time is virtual.
package manycards
