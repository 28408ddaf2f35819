package enginetest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *Bundle) TestE5_AppendIsOnceAndRefusesOtherContent(t *testing.T) {
	ctx := t.Context()
	event := func(n int, payload string) trigger.Event {
		return trigger.Event{TenantID: Tenant, Source: trigger.SourceCustom, Payload: payload, BoardEvent: tracker.BoardEvent{
			EID: fmt.Sprint("custom:", n), Kind: "custom.thing", CardID: "c1", BoardID: "b1", At: b.Now(),
		}}
	}
	seqs, err := b.Relay.Append(ctx, Tenant, []trigger.Event{event(1, "{}"), event(2, "{}")}, time.Now())
	require.NoError(t, err)
	require.Equal(t, map[string]int64{"custom:1": 1, "custom:2": 2}, seqs)
	// Again, with one more; when it happened is no part of what it says.
	again := event(2, "{}")
	again.At = again.At.Add(time.Minute)
	seqs, err = b.Relay.Append(ctx, Tenant, []trigger.Event{again, event(3, "{}")}, time.Now())
	require.NoError(t, err)
	require.Equal(t, map[string]int64{"custom:2": 2, "custom:3": 3}, seqs)
	// The same id with other content is refused, the other event is in.
	seqs, err = b.Relay.Append(ctx, Tenant, []trigger.Event{event(1, `{"n":1}`), event(4, "{}")}, time.Now())
	require.ErrorIs(t, err, trigger.ErrEventExists)
	require.Equal(t, map[string]int64{"custom:1": 1, "custom:4": 4}, seqs)
	events := b.Events(t)
	require.Len(t, events, 4)
	require.Equal(t, "{}", events[0].Payload)
	RequireContiguous(t, b)
	// No source takes another's id, and none the board's.
	for _, spoil := range []func(*trigger.Event){
		func(e *trigger.Event) { e.EID = "board:1" },
		func(e *trigger.Event) { e.EID = "custom:" },
		func(e *trigger.Event) { e.Source, e.EID = trigger.SourceBoard, "board:1" },
		func(e *trigger.Event) { e.Source, e.EID = trigger.SourceVoid, "void:9" },
		func(e *trigger.Event) { e.Source, e.EID = "", ":1" },
		func(e *trigger.Event) { e.TenantID = "other" },
	} {
		e := event(9, "{}")
		spoil(&e)
		_, err := b.Relay.Append(ctx, Tenant, []trigger.Event{e}, time.Now())
		require.Error(t, err)
		require.NotErrorIs(t, err, trigger.ErrEventExists)
	}
	require.Len(t, b.Events(t), 4)
}

func (b *Bundle) TestE6_PayloadComesBackAsItCame(t *testing.T) {
	ctx := t.Context()
	raw := `{"a.b":1,"$c":9007199254740993,"":{"n":1.0}, "s":"é"}`
	e := trigger.Event{TenantID: Tenant, Seq: 1, Source: trigger.SourceCustom, BoardEvent: tracker.BoardEvent{EID: "custom:1"}, Payload: raw}
	_, err := b.Allocate(ctx, Tenant, 1)
	require.NoError(t, err)
	require.NoError(t, b.Real.EventInsertMany(ctx, Tenant, []trigger.Event{e}))
	require.Equal(t, raw, b.Events(t)[0].Payload)

	_, err = b.Board.Change(ctx, Tenant, "big", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{Title: "t", Body: strings.Repeat("x", tracker.BodyMaxBytes+1)}, nil, nil
	})
	var fe *tracker.FieldError
	require.ErrorAs(t, err, &fe)
	require.Equal(t, "body", fe.Field)
	_, err = tracker.CardGet(ctx, b.Real, Tenant, "big")
	require.ErrorIs(t, err, tracker.ErrNotFound)
}
