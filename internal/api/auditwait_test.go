package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// stoppedClock gives all changes the same time.
type stoppedClock struct {
	trigger.Clock
	now time.Time
}

func (c stoppedClock) Now() time.Time { return c.now }

// A position that was chosen before the audit write would be chosen by each call that waits for one.
func TestAMoveChoosesItsPositionAfterTheAuditWrite(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	b.newCard(t, "slow")
	b.newCard(t, "fast")
	b.engine.Board.Clock = stoppedClock{b.Mem, b.Mem.Now().Add(time.Second)}
	move := func(id string) { b.post(t, editor, "/v1/tenants/acme/cards/"+id+"/move", `{"column":"done"}`) }
	started, released := make(chan struct{}), make(chan struct{})
	var saves atomic.Int64
	b.Store.On("AuditSave", func(context.Context) error {
		if saves.Add(1) == 1 {
			close(started)
			<-released
		}
		return nil
	})
	var slow sync.WaitGroup
	slow.Go(func() { move("slow") })
	<-started
	move("fast")
	close(released)
	slow.Wait()
	require.Greater(t, b.card2(t, "slow").Position, b.card2(t, "fast").Position)
}

// A call changes no card until its audit write has succeeded.
func TestNoCardIsWrittenBeforeItsAuditEntry(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		name, path, body string
		makesRoom        bool
	}{
		{"move after", "/move", `{"column":"done","after":"first"}`, true},
		{"move before", "/move", `{"column":"done","before":"second"}`, true},
		{"move to the top", "/move", `{"column":"done","at":"top"}`, true},
		{"plain move", "/move", `{"column":"done"}`, false},
		{"label", "/labels", `{"add":["new"]}`, false},
		{"assign", "/assignees", `{"add":["new"]}`, false},
	} {
		for outcome, auditErr := range map[string]error{"fails": servertest.ErrFault, "succeeds": nil} {
			t.Run(c.name+"/audit "+outcome, func(t *testing.T) {
				t.Parallel()
				b := setup(t)
				editor := b.role(t, trigger.RoleEditor, "acme", "e")
				b.newCard(t, "c1")
				// Cards without a position leave no room above or between them.
				for _, id := range []string{"first", "second"} {
					b.newCard(t, id, func(card *tracker.Card) { card.ColumnID = "done" })
					card := b.card2(t, id)
					next := card.Clone()
					next.Position = ""
					next.Rev++
					write := tracker.CardWrite{Prev: card, Next: next, PrevIncarnation: card.Incarnation, PrevRev: card.Rev}
					require.NoError(t, b.Mem.CardsWrite(t.Context(), write)[0])
				}
				revs := func() []int64 {
					return []int64{b.card2(t, "c1").Rev, b.card2(t, "first").Rev, b.card2(t, "second").Rev}
				}
				before := revs()

				saving, released := make(chan struct{}, 2), make(chan struct{})
				release := sync.OnceFunc(func() { close(released) })
				b.Store.On("AuditSave", func(context.Context) error {
					saving <- struct{}{}
					<-released
					return auditErr
				})
				var wrote atomic.Bool
				b.Store.On("CardsWrite", func(context.Context) error {
					wrote.Store(true)
					return nil
				})
				req := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/tenants/acme/cards/c1"+c.path, strings.NewReader(c.body))
				req.Header.Set("Authorization", "Bearer "+editor)
				req.Header.Set("Content-Type", "application/json")
				response := httptest.NewRecorder()
				var call sync.WaitGroup
				defer call.Wait()
				defer release()
				call.Go(func() { b.api.ServeHTTP(response, req) })

				servertest.Recv(t, saving)
				require.False(t, wrote.Load(), "a card was written while the audit write was pending")
				release()
				call.Wait()

				if auditErr != nil {
					require.Equal(t, http.StatusServiceUnavailable, response.Code, response.Body)
					require.Equal(t, retryAfter, response.Header().Get("Retry-After"))
					require.False(t, wrote.Load(), "a card was written although the audit write failed")
					require.Equal(t, before, revs())
					return
				}
				require.Equal(t, http.StatusOK, response.Code, response.Body)
				after := revs()
				require.Greater(t, after[0], before[0])
				require.Equal(t, c.makesRoom, !slices.Equal(before[1:], after[1:]), "whether other cards were moved")
			})
		}
	}
}
