// Package tenants has the commands for tenants and access to them: tenants, people, tokens, audit, login,
// logout and whoami. It also has pause, resume and pauses.
package tenants
