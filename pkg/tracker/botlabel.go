package tracker

import "time"

// BotLabel is a bot's latest change of a label. That is no activity, but a sweep with idle counts from the change
// that has made its conditions true.
type BotLabel struct {
	Label   string    `json:"label"`
	Removed bool      `json:"removed,omitempty"`
	At      time.Time `json:"at"`
}
