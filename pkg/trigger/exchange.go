package trigger

import (
	"slices"
	"time"
)

// Exchange is the record of one request to an HTTP bot, and of its response (W38, recorded requests). Its texts
// are masked and bounded.
type Exchange struct {
	At         time.Time `json:"at" doc:"when the attempt ended; its entry in errors has the same time"`
	Attempt    int       `json:"attempt"`
	Generation int       `json:"generation,omitempty"`
	BotID      string    `json:"bot_id"`
	Accepted   bool      `json:"accepted,omitempty" doc:"the bot accepted the launch"`
	TookMS     int64     `json:"took_ms,omitempty"`

	Method  string            `json:"method"`
	URL     string            `json:"url" doc:"without what the bot's url hides"`
	Headers map[string]string `json:"headers,omitempty" doc:"the bot's custom headers, except those with its secret"`
	// CustomBody tells a template's body from a LaunchBody.
	CustomBody bool   `json:"custom_body,omitempty" doc:"the body is not triggerd's default"`
	Request    string `json:"request,omitempty" doc:"the first 4 KiB of the request's body; absent for a default body that was accepted"`
	RequestCut bool   `json:"request_cut,omitempty" doc:"the request's body was longer"`

	Status      int    `json:"status,omitempty" doc:"absent if there was no response"`
	Response    string `json:"response,omitempty" doc:"the first 2 KiB of the response's body"`
	ResponseCut bool   `json:"response_cut,omitempty" doc:"the response's body was longer"`
}

// ExchangesWith returns the row's exchanges and a further one. The latest success and ErrorsKept failures remain.
func (e *Effect) ExchangesWith(latest *Exchange) []Exchange {
	room := ErrorsKept - 1
	if latest.Accepted {
		room = 0
	}
	kept := []Exchange{*latest}
	for _, earlier := range slices.Backward(e.Exchanges) {
		if earlier.Accepted == latest.Accepted {
			if room == 0 {
				continue
			}
			room--
		}
		kept = append(kept, earlier)
	}
	slices.Reverse(kept)
	return kept
}

// Records reports whether launches keep their exchanges with the bot.
func (s *BotSpec) Records() bool { return s.Record == nil || *s.Record }
