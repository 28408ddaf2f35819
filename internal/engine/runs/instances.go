package runs

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// instancesMax is how many instances of a bot are known.
	instancesMax = 100
	// disconnectTimeout limits the write after a fetch was canceled.
	disconnectTimeout = time.Second
)

// Instances is the record of the runners that fetch a bot's launches.
type Instances struct {
	Table trigger.Table[trigger.Instance]
	Clock trigger.Clock
	Bot   *trigger.Bot
}

// Register records that an instance has fetched, and the cards that it keeps.
func (in Instances) Register(ctx context.Context, fetching *trigger.Instance) (*trigger.Instance, error) {
	for range retry.Attempts(ctx) {
		i := &trigger.Instance{TenantID: in.Bot.TenantID, BotID: in.Bot.ID, Name: fetching.Name}
		have, err := in.Table.Get(ctx, in.Bot.TenantID, trigger.KeyOf(i).ID)
		if err == nil {
			i = have
		} else if errors.Is(err, tracker.ErrNotFound) {
			err = in.evictOldest(ctx)
		}
		if err != nil {
			return nil, err
		}
		i.Disconnected = false
		i.Busy = fetching.Busy
		i.For = fetching.For
		i.Repositories = fetching.Repositories
		i.Stranded = fetching.Stranded
		i.Keeps = fetching.Keeps
		i.At = in.Clock.Now()
		i.Revision++
		if err = in.Table.Save(ctx, i); !errors.Is(err, tracker.ErrConflict) {
			return i, err
		}
	}
	return nil, tracker.ErrConflict
}

// evictOldest forgets the instances that fetched the longest time ago, so that another one fits.
func (in Instances) evictOldest(ctx context.Context) error {
	all, err := in.Table.List(ctx, in.Bot.TenantID)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(i trigger.Instance) bool { return i.BotID != in.Bot.ID })
	slices.SortFunc(all, func(a, b trigger.Instance) int { return a.At.Compare(b.At) })
	for i := range all[:max(0, len(all)+1-instancesMax)] {
		if !all[i].Away(in.Clock.Now()) {
			return tracker.Fieldf("instance", "the bot already has the maximum of %d runners: reuse one of their names", instancesMax)
		}
		key := trigger.KeyOf(&all[i])
		if err := in.Table.Delete(ctx, key.TenantID, key.ID, key.Revision); err != nil && !errors.Is(err, tracker.ErrNotFound) && !errors.Is(err, tracker.ErrConflict) {
			return err
		}
	}
	return nil
}

// Disconnect records that an instance no longer waits, for preview and explain. If it has fetched again
// meanwhile, the revision differs and nothing is written.
func (in Instances) Disconnect(ctx context.Context, i *trigger.Instance) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), disconnectTimeout)
	defer cancel()
	i.Disconnected = true
	i.Revision++
	_ = in.Table.Save(ctx, i) // otherwise it counts as away after a while
}

// Route limits a claim to the instance's people and repositories, and excludes the cards that other
// instances keep. Of two that keep a card, one gets it.
func (in Instances) Route(ctx context.Context, self *trigger.Instance, p *trigger.ClaimParams) error {
	own := make(map[string]bool)
	for _, card := range self.Keeps {
		own[card] = true
	}
	all, err := in.Table.List(ctx, in.Bot.TenantID)
	for i := range all {
		if o := &all[i]; o.BotID == in.Bot.ID && o.Name != self.Name && len(o.Repositories) == 0 && !o.Away(in.Clock.Now()) {
			for _, card := range o.Keeps {
				if !own[card] || o.Precedes(self) {
					p.NotCards[card] = true
				}
			}
		}
	}
	p.Routing = in.Bot.RoutingFor(self, all, in.Clock.Now())
	return err
}
