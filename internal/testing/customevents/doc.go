// Package customevents tests custom events, the hooks that send them, and the changes of keyed cards, on a running server.
package customevents
