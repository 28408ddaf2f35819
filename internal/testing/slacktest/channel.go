package slacktest

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// burst is how many messages a channel takes at once. Slack documents one a second, and short bursts.
const burst = 3

// Channel stands for an incoming webhook and the launcher that calls it. It goes by the process's clock, which
// testing/synctest speeds up. The zero value is ready.
type Channel struct {
	mu       sync.Mutex
	idleAt   time.Time
	bodies   []string
	rejected int
}

// Launch implements trigger.Launcher.
func (c *Channel) Launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Until(c.idleAt) > (burst-1)*time.Second {
		c.rejected++
		return trigger.Launched{}, &trigger.LaunchError{Message: "rate_limited", Status: http.StatusTooManyRequests, Busy: true, Definite: true, RetryAfter: time.Second}
	}
	c.idleAt = duration.Later(c.idleAt, time.Now()).Add(time.Second)
	c.bodies = append(c.bodies, r.Body)
	return trigger.Launched{}, nil
}

// Messages returns the bodies of the accepted launches, and how many were rejected.
func (c *Channel) Messages() (bodies []string, rejected int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.bodies), c.rejected
}
