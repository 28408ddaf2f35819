package server

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func requireUnavailable(t *testing.T, a answer) {
	t.Helper()
	require.Equal(t, http.StatusServiceUnavailable, a.Status, a.Body)
	require.Contains(t, a.problem(t).Detail, "redeliver it")
	after, err := strconv.Atoi(a.Header.Get("Retry-After"))
	require.NoError(t, err)
	require.Positive(t, after)
}

// A delivery that could not be stored is accepted when it is redelivered, and makes its
// event once.
func TestADeliveryThatFailedIsAcceptedAgain(t *testing.T) {
	t.Parallel()
	for _, op := range []string{"HookGet", "ReceiptGet", "CardsGet", "CardsWrite"} {
		for _, existing := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, card there: %t", op, existing), func(t *testing.T) {
				t.Parallel()
				b := setup(t)
				d := delivery{id: uuid.NewString(), body: servertest.Payload(t, "issues.opened")}
				kinds := []tracker.Kind{tracker.KindCreated}
				if existing {
					require.Equal(t, "accepted", b.deliver(t, d).hook(t).Status)
					d = delivery{id: uuid.NewString(), body: servertest.Payload(t, "issues.unlabeled")}
					kinds = append(kinds, tracker.KindUnlabeled)
				}
				b.Store.Fail(op)
				for range 2 {
					requireUnavailable(t, b.deliver(t, d))
				}
				b.Store.Heal()
				require.Len(t, b.Events(t), len(kinds)-1)

				h := b.deliver(t, d).hook(t)
				require.Equal(t, "accepted", h.Status)
				require.Equal(t, string(kinds[len(kinds)-1]), h.Event)
				require.Positive(t, h.Seq)
				require.Equal(t, "duplicate", b.deliver(t, d).hook(t).Status)
				require.Equal(t, kinds, b.Kinds(t))
				require.Empty(t, b.Card(t).Pending)
			})
		}
	}
}

// The write was applied, but its answer was lost. Reading the card shows that.
func TestE1_ALostAnswerIsResolvedByReading(t *testing.T) {
	t.Parallel()
	b := setup(t)
	d := delivery{id: uuid.NewString(), body: servertest.Payload(t, "issues.opened")}
	b.Store.Lose("CardsWrite")
	a := b.deliver(t, d)
	require.Equal(t, http.StatusAccepted, a.Status)
	require.Equal(t, inbound.Answer{Status: "accepted", CardID: servertest.IssueCard(), Event: "card.created", Seq: 1}, a.hook(t))
	b.Store.Heal()
	require.Equal(t, "duplicate", b.deliver(t, d).hook(t).Status)
	require.Equal(t, []tracker.Kind{tracker.KindCreated}, b.Kinds(t))
	require.EqualValues(t, 1, b.Card(t).Rev)
}

// The write was applied, its answer was lost, and the card can't be read. So the
// delivery is answered 503. When it is redelivered, the event from the first attempt
// gets into the log, and there is no second one.
func TestALostAnswerThatCannotBeResolved(t *testing.T) {
	t.Parallel()
	b := setup(t)
	d := delivery{id: uuid.NewString(), body: servertest.Payload(t, "issues.opened")}
	b.Store.Lose("CardsWrite")
	reads := 0
	b.Store.On("CardsGet", func(context.Context) error {
		if reads++; reads > 1 {
			return servertest.ErrFault
		}
		return nil
	})
	requireUnavailable(t, b.deliver(t, d))
	b.Store.Heal()
	require.Empty(t, b.Events(t))
	require.Len(t, b.Card(t).Pending, 1)

	a := b.deliver(t, d)
	require.Equal(t, http.StatusAccepted, a.Status)
	require.Equal(t, "accepted", a.hook(t).Status)
	require.Equal(t, []tracker.Kind{tracker.KindCreated}, b.Kinds(t))
	require.Empty(t, b.Card(t).Pending)
}

// If a delivery's id could not be stored, a duplicate is applied again, and changes
// nothing.
func TestADeliveryThatWasNotRecorded(t *testing.T) {
	t.Parallel()
	b := setup(t)
	d := delivery{id: uuid.NewString(), body: servertest.Payload(t, "issues.opened")}
	b.Store.Fail("ReceiptSave")
	for range 2 {
		require.Equal(t, "accepted", b.deliver(t, d).hook(t).Status)
	}
	b.Store.Heal()
	require.Equal(t, inbound.Answer{Status: "accepted", CardID: servertest.IssueCard()}, b.deliver(t, d).hook(t))
	require.Equal(t, "duplicate", b.deliver(t, d).hook(t).Status)
	require.Equal(t, []tracker.Kind{tracker.KindCreated}, b.Kinds(t))
	require.EqualValues(t, 1, b.Card(t).Rev)
}

// Once its event is on the card, a delivery is accepted, even if the relay fails. A
// duplicate of the delivery relays the event.
func TestARelayThatFails(t *testing.T) {
	t.Parallel()
	for name, breakIt := range map[string]func(*servertest.Store){
		"look up the events": func(s *servertest.Store) { s.Fail("EventSeqsByEID") },
		"allocate":           func(s *servertest.Store) { s.Fail("SeqAllocate") },
		"allocate, lost":     func(s *servertest.Store) { s.Lose("SeqAllocate") },
		"insert":             func(s *servertest.Store) { s.Fail("EventInsertMany") },
		"insert, lost":       func(s *servertest.Store) { s.Lose("EventInsertMany") },
		"insert and fill":    func(s *servertest.Store) { s.Fail("EventInsertMany", "EventFillVoids") },
		"take off the card":  func(s *servertest.Store) { s.Fail("CardPendingRemove") },
		"take off, lost":     func(s *servertest.Store) { s.Lose("CardPendingRemove") },
		"everything of the log": func(s *servertest.Store) {
			s.Fail("EventSeqsByEID", "SeqAllocate", "EventInsertMany", "EventFillVoids")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			d := delivery{id: uuid.NewString(), body: servertest.Payload(t, "issues.opened")}
			breakIt(b.Store)
			for _, status := range []string{"accepted", "duplicate", "duplicate"} {
				a := b.deliver(t, d)
				require.Equal(t, http.StatusAccepted, a.Status)
				h := a.hook(t)
				require.Equal(t, status, h.Status)
				if status == "duplicate" {
					continue
				}
				require.Equal(t, "card.created", h.Event)
				if name != "take off, lost" { // here the removal was applied
					require.Len(t, b.Card(t).Pending, 1)
					require.Equal(t, tracker.KindCreated, b.Card(t).Pending[0].Kind)
				}
			}
			b.Store.Heal()
			require.Equal(t, "duplicate", b.deliver(t, d).hook(t).Status)
			require.Empty(t, b.Card(t).Pending)
			require.Equal(t, []tracker.Kind{tracker.KindCreated}, b.Kinds(t))
		})
	}
}

// While the relay fails, a card takes 64 events and refuses the next one. That one is
// accepted after the relay works again, and the log has all of them in order.
func TestE3_AFullCardRefuses(t *testing.T) {
	t.Parallel()
	b := setup(t)
	at := time.Date(2019, 5, 15, 15, 20, 18, 0, time.UTC)
	edited := func(i int) []byte {
		return servertest.Changed(t, "issues.opened", map[string]any{
			"action": "edited", "issue.title": fmt.Sprintf("title %d", i), "issue.updated_at": at.Add(time.Duration(i) * time.Second),
		})
	}
	b.Store.Fail("SeqAllocate")
	for i := range tracker.PendingMax {
		require.Equal(t, "accepted", b.deliver(t, delivery{body: edited(i)}).hook(t).Status)
	}
	require.Len(t, b.Card(t).Pending, tracker.PendingMax)
	late := delivery{id: uuid.NewString(), body: edited(tracker.PendingMax)}
	for range 2 {
		requireUnavailable(t, b.deliver(t, late))
	}
	require.Len(t, b.Card(t).Pending, tracker.PendingMax)
	// A delivery that makes no event is still accepted.
	require.Equal(t, "accepted", b.deliver(t, delivery{body: edited(0)}).hook(t).Status)

	b.Store.Heal()
	require.Equal(t, "accepted", b.deliver(t, late).hook(t).Status)
	events := b.Events(t)
	require.Len(t, events, tracker.PendingMax+1)
	for i, e := range events {
		require.Equal(t, fmt.Sprintf("title %d", i), e.After.Title)
	}
	require.Empty(t, b.Card(t).Pending)
}

// If a hook's secret can't be opened, all its deliveries are refused, because none can
// be verified.
func TestAHookWhoseSecretCannotBeOpened(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for i, sealed := range []trigger.Sealed{"", "v1:00000000:AAAA", "nonsense"} {
		hook, err := b.Mem.Hooks().Get(t.Context(), "acme", servertest.HookID)
		require.NoError(t, err)
		hook.Secret = sealed
		hook.Revision++
		require.NoError(t, b.Mem.Hooks().Save(t.Context(), hook))
		for _, secret := range []string{servertest.HookSecret, string(sealed)} {
			if secret != "" {
				requireUnavailable(t, b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened"), secret: secret}))
			}
		}
		requireUnavailable(t, b.deliver(t, delivery{body: servertest.Payload(t, "ping"), event: "ping", edit: func(r *http.Request) {
			r.Header.Set(githubsync.HeaderSignature, githubsync.Sign(nil, servertest.Payload(t, "ping")))
		}}))
		require.Empty(t, b.Events(t), i)
	}
}

// letRelaysEnd passes the virtual time for which a relay may outlive its request.
func letRelaysEnd() { time.Sleep(time.Minute) }

// Even if the store hangs, a delivery is answered before GitHub gives up, which is
// after 10 s.
func TestAHangingStoreIsAnswered(t *testing.T) {
	t.Parallel()
	const githubTimeout = 10 * time.Second
	for op, status := range map[string]int{
		"HookGet": 503, "ReceiptGet": 503, "CardsGet": 503, "CardsWrite": 503, "ReceiptSave": 202, "SeqAllocate": 202,
	} {
		t.Run(op, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				b := build(t)
				defer letRelaysEnd()
				b.Store.On(op, func(ctx context.Context) error {
					ctx, cancel := context.WithTimeout(ctx, trigger.StoreTimeoutDefault)
					defer cancel()
					<-ctx.Done()
					return ctx.Err()
				})
				req := b.request(t, delivery{body: servertest.Payload(t, "issues.opened")})
				w := httptest.NewRecorder()
				began := time.Now()
				b.server.http.Handler.ServeHTTP(w, req)
				require.Equal(t, status, w.Code, w.Body)
				require.Less(t, time.Since(began), githubTimeout)
			})
		})
	}
}

// The same if each operation of the store is slow.
func TestAllOfADeliveryHasOneBudget(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := build(t)
		defer letRelaysEnd()
		for _, op := range []string{"HookGet", "ReceiptGet", "CardsGet", "CardsWrite", "ReceiptSave", "EventSeqsByEID", "SeqAllocate", "EventInsertMany"} {
			b.Store.On(op, func(ctx context.Context) error {
				select {
				case <-time.After(1500 * time.Millisecond):
					return nil
				case <-ctx.Done():
					return ctx.Err()
				}
			})
		}
		w := httptest.NewRecorder()
		began := time.Now()
		b.server.http.Handler.ServeHTTP(w, b.request(t, delivery{body: servertest.Payload(t, "issues.opened")}))
		require.Equal(t, http.StatusAccepted, w.Code, w.Body)
		require.LessOrEqual(t, time.Since(began), 8*time.Second)
	})
}
