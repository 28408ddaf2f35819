package policies

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// launch is a request that a bot has received.
type launch struct {
	trigger, bot, key, body string
	at                      time.Time
}

// bots accepts and records the launches of all bots.
type bots struct {
	mu       sync.Mutex
	received []launch
}

func (b *bots) accept(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.received = append(b.received, launch{trigger: tracker.NameOf(r.SubscriptionID), bot: tracker.NameOf(r.BotID), key: r.Key, body: r.Body, at: time.Now()})
	return trigger.Launched{}, nil
}

// launchesFor returns the launches that name an issue's title.
func (b *bots) launchesFor(title string) []launch {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(b.received), func(l launch) bool { return !strings.Contains(l.body, title) })
}
