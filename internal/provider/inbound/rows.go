package inbound

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// earlierMax is how many of a card's rows are read to keep their order.
const earlierMax = 500

// Defer stores a delivery that needs a look-up as a row in the hook's lane. Its attempts call Resume.
// Rows with the same cardID, unless that is empty, are applied in the order of their arrival. A redelivery
// retries a row that has failed.
func (h *Handler) Defer(ctx context.Context, d *Request, cardID string) (*Answer, error) {
	hook, now := d.Hook, h.Store.Now()
	row := lookUpRow(ctx, d, now)
	row.Event.Webhook = tracker.WebhookOf(ctx)
	row.Event.MovePayload()
	if row.CardID = cardID; cardID != "" {
		row.CreatedAt = h.arrival(now)
	}
	stored, err := h.Store.EffectMaterialize(ctx, hook.TenantID, []trigger.Effect{row})
	if err == nil && stored[0].State == trigger.StateFailed {
		_, err = trigger.Decide(ctx, h.Store, trigger.Decision{
			TenantID: hook.TenantID, EffectID: row.ID, ID: uuid.NewString(), Action: trigger.ActionReplay, By: "redelivery", At: now,
		})
	}
	if err != nil {
		return nil, d.NotStored(err)
	}
	if err := h.Store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: hook.TenantID, Lane: row.Lane, Due: now}}); err != nil {
		d.Log.Warn().Err(err).Msg("hook: the lane of a look-up could not be marked; the lane sweeper will mark it")
	}
	h.Wake()
	return &Answer{Status: trigger.DeliveryAccepted, CardID: cardID, Effect: row.ID}, nil
}

// lookUpRow returns the row of a delivery, which is due now.
func lookUpRow(ctx context.Context, d *Request, now time.Time) trigger.Effect {
	hook := d.Hook
	return trigger.Effect{
		ID:       trigger.HookEffectID(trigger.EventID(hook.TenantID, 0), hook.ID, digest([]byte(d.Event+"/"+d.ID), d.Body)),
		TenantID: hook.TenantID, Kind: trigger.KindProjection, HookID: hook.ID, Lane: trigger.LaneHook(hook.ID),
		State: trigger.StatePending, NotBefore: now, Replay: trigger.ReplaySafe, CreatedAt: now, UpdatedAt: now,
		Event: trigger.Event{
			TenantID: hook.TenantID, Source: trigger.SourceCustom, Payload: string(d.Body),
			BoardEvent: tracker.BoardEvent{
				EID: d.ID, Kind: trigger.KindDelivery, At: now, Notice: &tracker.Notice{Name: d.Event},
				Actor: tracker.Actor{Kind: tracker.ActorSystem, ID: hook.Provider}, TraceParent: tracker.TraceParentOf(ctx),
			},
		},
	}
}

// arrival returns the time now, or a little later: no two results are equal.
func (h *Handler) arrival(now time.Time) time.Time {
	h.arriving.Lock()
	defer h.arriving.Unlock()
	h.arrived = duration.Later(now, h.arrived.Add(time.Millisecond))
	return h.arrived
}

// awaitEarlier returns an error that postpones a row while an earlier one of its card is unfinished.
func (h *Handler) awaitEarlier(ctx context.Context, row *trigger.Effect) error {
	if row.CardID == "" {
		return nil
	}
	live := []trigger.State{trigger.StatePending, trigger.StateClaimed}
	rows, err := h.Store.EffectList(ctx, trigger.EffectQuery{
		TenantID: row.TenantID, CardIDs: []string{row.CardID}, Limit: earlierMax, States: live,
	}.Select(trigger.ViewStatus))
	if slices.ContainsFunc(rows, func(e trigger.Effect) bool {
		return e.Job() == trigger.JobLookUp && e.HookID == row.HookID && slices.Contains(live, e.State) && e.CreatedAt.Before(row.CreatedAt)
	}) {
		return &trigger.LaunchError{Message: "an earlier comment is not on the card yet", Definite: true, Busy: true, RetryAfter: time.Second}
	}
	return err
}

// Resume makes an attempt at a row that Defer has stored. Its results are those of trigger.Outward.
func (h *Handler) Resume(ctx context.Context, row *trigger.Effect) (trigger.Outcome, error) {
	hook, err := h.Store.Hooks().Get(ctx, row.TenantID, row.HookID)
	if errors.Is(err, tracker.ErrNotFound) || err == nil && hook.Provider != row.Event.Actor.ID {
		return trigger.OutcomeHookChanged, nil
	}
	if err == nil {
		err = h.awaitEarlier(ctx, row)
	}
	if err != nil {
		return "", err
	}
	d := &Request{
		Hook: hook, Envelope: provider.Envelope{Event: row.Event.Notice.Name, ID: row.Event.EID}, Body: []byte(row.Event.Payload),
		MayCall: true, Retry: row.Attempts > 1, Log: zerolog.Nop(), // the worker logs failed attempts
	}
	if hook.Payload {
		ctx = tracker.WithWebhook(ctx, row.Event.Webhook)
		ctx = tracker.EditWebhook(ctx, func(w *tracker.Webhook) { w.Payload = row.Event.Data })
	}
	p := providers.Of(&hook.HookSpec)
	if _, translates := p.(provider.Translator); p != nil && !translates {
		var answer *Answer
		if answer, err = h.Receive(ctx, d); err == nil && answer.Reason != "" {
			h.note(hook, d.summary(answer, nil)) // people look there for why nothing has changed
		}
	} else {
		err = h.resume(ctx, d)
	}
	switch rejection, rejected := errors.AsType[*Rejection](err); {
	case err == nil:
		return trigger.OutcomeLookedUp, nil
	case rejected && rejection.Cause != nil:
		return "", rejection.Cause
	case rejected:
		return "", &trigger.LaunchError{Message: err.Error(), Permanent: true, Definite: true}
	}
	return "", err
}

// Client returns the client of a hook whose provider is a provider.Tracker.
func (h *Handler) Client(hook *trigger.Hook) (provider.Client, error) {
	t, ok := providers.Of(&hook.HookSpec).(provider.Tracker)
	if !ok || h.Transport == nil {
		return nil, &trigger.LaunchError{Message: "this replica can't call " + hook.Title(), Definite: true}
	}
	pacer := h.pacers.GetOrCreate(trigger.KeyOf(hook), pacersMax, func() *pace.Pacer { return pace.New(h.Store, hook, "", h.Logger) })
	clock := h.clocks.GetOrCreate(trigger.KeyOf(hook), pacersMax, func() *provider.Clock { return &provider.Clock{Database: h.Store} })
	return provider.Conn{Hook: hook, Transport: h.Transport, Store: h.Store, Pacer: pacer, Clock: clock}.Open(t, h.Sealer)
}

func digest(parts ...[]byte) string {
	sum := sha256.New()
	for _, part := range parts {
		sum.Write(part)
	}
	return hex.EncodeToString(sum.Sum(nil)[:12])
}

const (
	// replayRows is how many of a tenant's failed rows are searched for a hook's.
	replayRows = 100
	// replaysMax is how often a row is replayed without a person.
	replaysMax = 3
	// replayedBy is the author of those replays in a row's history.
	replayedBy = "poll"
)

// ReplayFailed retries the rows of a hook that have failed because its connection did: look-ups, and
// writes whose token was rejected or whose repository was renamed. Call it after a poll has shown that the connection works.
func ReplayFailed(ctx context.Context, store trigger.Store, hook *trigger.Hook) error {
	rows, err := connectionFailures(ctx, store, hook)
	if err != nil {
		return err
	}
	now := store.Now()
	for i := range rows {
		row := &rows[i]
		if row.State != trigger.StateFailed || replays(row) >= replaysMax {
			continue
		}
		_, err := trigger.Decide(ctx, store, trigger.Decision{
			TenantID: hook.TenantID, EffectID: row.ID, ID: uuid.NewString(), Action: trigger.ActionReplay, By: replayedBy, At: now,
		})
		if errors.As(err, new(*trigger.RefusedError)) { // a person has just decided
			continue
		}
		if err == nil {
			err = store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: hook.TenantID, Lane: trigger.LaneHook(hook.ID), Due: now}})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// connectionFailures returns the rows that ReplayFailed considers, with their histories.
func connectionFailures(ctx context.Context, store trigger.Store, hook *trigger.Hook) ([]trigger.Effect, error) {
	failed, err := store.EffectList(ctx, trigger.EffectQuery{
		TenantID: hook.TenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateFailed}, Newest: true, Limit: replayRows,
	}.Select(trigger.ViewSummary))
	var ids []string
	for i := range failed {
		row := &failed[i]
		status := wording.LastError(row.Errors).Status
		rejected := status == http.StatusUnauthorized || status/100 == 3
		if row.Job().ForHook() && row.HookID == hook.ID && (row.Job() == trigger.JobLookUp || rejected) {
			ids = append(ids, row.ID)
		}
	}
	if err != nil || len(ids) == 0 {
		return nil, err
	}
	return store.EffectList(ctx, trigger.EffectQuery{TenantID: hook.TenantID, IDs: ids, Newest: true, Limit: replayRows}.Select(trigger.ViewWhole))
}

// replays returns how often polls have replayed a row.
func replays(row *trigger.Effect) (n int) {
	for i := range row.History {
		if row.History[i].By == replayedBy {
			n++
		}
	}
	return n
}
