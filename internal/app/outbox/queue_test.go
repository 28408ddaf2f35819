package outbox

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/boardmem"
)

// slowOutbox has one document for each tenant, and a database that needs some time for each call of a command.
type slowOutbox struct {
	perCall time.Duration
	group   batch.Group[int, int]

	mu            sync.Mutex
	tenants       []string
	sent          map[string]int
	sending, peak int
}

func (o *slowOutbox) read(_ context.Context, after *string, _ []string) (page []string, _ error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, id := range o.tenants {
		isLater := after == nil || id > *after
		if isLater && o.sent[id] == 0 && len(page) < cardoutbox.PageUnits {
			page = append(page, id)
		}
	}
	return page, nil
}

// send takes ten steps, as a change does.
func (o *slowOutbox) send(ctx context.Context, tenantID string, _ []string, _ *backlog) (outcome, error) {
	o.mu.Lock()
	o.sending++
	o.peak = max(o.peak, o.sending)
	o.mu.Unlock()
	for range 10 {
		_, err := o.group.Do(ctx, "", tenantID, 0, func(_ context.Context, calls []*batch.Call[int, int]) error {
			time.Sleep(time.Duration(len(calls)) * o.perCall)
			return nil
		})
		if err != nil {
			return outcome{}, err
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.sending--
	o.sent[tenantID]++
	return outcome{}, nil
}

func TestABacklogOnASlowDatabaseHasOneNarrowCohortAtATime(t *testing.T) {
	for name, preferred := range map[string]bool{"its own tenants": true, "tenants that it takes over": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := &slowOutbox{perCall: 5 * time.Millisecond, sent: make(map[string]int)}
				for i := range 1000 {
					o.tenants = append(o.tenants, fmt.Sprintf("t%04d", i))
				}
				r := New(links.Events{Store: boardmem.New()}, func(string) bool { return preferred }, zerolog.Nop())
				q := newQueue(r, source[string]{
					read:     o.read,
					tenantOf: func(id *string) string { return *id },
					storedOf: func(id *string) []byte { return []byte(*id) },
					together: true,
					pages:    newBudget(changeReadLimit),
					send:     o.send,
				})
				for range takeOverMax/takeOverMin + 1 {
					require.NoError(t, q.poll(t.Context(), true))
					r.senders.Wait()
					time.Sleep(takeOverMin)
				}
				assert.Len(t, o.sent, len(o.tenants))
				assert.LessOrEqual(t, o.peak, cardoutbox.PageUnits+cardoutbox.PageUnits/4, "one read, and the rest of the previous cohort")
			})
		})
	}
}
