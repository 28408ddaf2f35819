package botpace

import (
	"math"
	"time"

	"github.com/triggerd/triggerd/internal/text/rate"
)

// claimDelay is how long a permit may go unused while its lane has a backlog.
const claimDelay = 400 * time.Millisecond

// Limit describes a bot's rate, or its learned pace if that is lower. The zero value is neither.
type Limit struct {
	// Gap is the mean time between two requests, and Text the same as a rate.
	Gap  time.Duration
	Text string
	// Learned is set if the limit is a learned pace.
	Learned bool
	// Reached is set if the requests are using all permits.
	Reached bool
}

// Limit returns what limits the requests to a bot with a rate, which may be zero.
func (s *State) Limit(r rate.Rate, now time.Time) (l Limit) {
	rests := s.Learns(now.Add(Remembered)) && s.ResumedAt == 0
	switch {
	case rests, s.Learns(now) && s.Learned.gap() > r.Gap():
		l.Learned = true
		if s.Learned.Pace > 0 {
			l.Gap = s.Learned.gap()
			l.Text = rate.Rate{Count: int(math.Ceil(s.Learned.Pace)), Unit: time.Second}.String()
		}
	case r.IsZero():
		return l
	default:
		l.Gap = r.Gap()
		l.Text = r.String()
	}
	l.Reached = rests || now.Sub(s.Next(Request{Rate: r}, now)) < claimDelay
	return l
}
