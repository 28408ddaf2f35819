package ops_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// timelineOf returns all entries of a card, read in pages of a size, each as a line.
func timelineOf(t *testing.T, b *enginetest.Bundle, card string, size int) (lines []string) {
	t.Helper()
	var after *ops.TimelineKey
	for pages := 0; ; pages++ {
		require.Less(t, pages, 200, "it ends")
		page, err := b.Explainer().Timeline(t.Context(), enginetest.Tenant, card, after, size)
		require.NoError(t, err)
		require.LessOrEqual(t, len(page.Entries), size)
		for i := range page.Entries {
			lines = append(lines, told(&page.Entries[i]))
		}
		if after = page.Next; after == nil {
			return lines
		}
	}
}

func told(e *ops.TimelineEntry) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d %s", e.Seq, e.Kind)
	if e.Comment != nil {
		fmt.Fprintf(&b, " %q", e.Comment.Text)
	}
	if e.Title != "" {
		b.WriteString(" to " + e.Title)
	}
	if e.Ran != "" {
		b.WriteString(" ran " + e.Ran)
	}
	if e.Unread {
		b.WriteString(" unread")
	}
	for _, r := range e.Rows {
		fmt.Fprintf(&b, "; %s %s", tracker.NameOf(r.SubscriptionID), r.Answer)
	}
	for _, m := range e.Missing {
		fmt.Fprintf(&b, "; %s lacks: %s", m.Subscription, m.Short)
	}
	return b.String()
}

func TestTimeline(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "ship", "ship-it", func(s *trigger.Subscription) { s.If.Columns = []string{"ready"} })
	b.Subscribe(t, "plan", "plan", func(s *trigger.Subscription) { s.If.Columns, s.If.LabelsNone = []string{"ready"}, []string{"wip"} })
	b.Create(t, "c1", "open")
	readLog(t, b, "c1", enginetest.AddLabel("ship-it"))
	readLog(t, b, "c1", enginetest.Retitle("Other"))
	b.Comment(t, "c1", "k1", "please")
	readLog(t, b, "c1", enginetest.MoveTo("ready"))
	b.Work(t, 1)
	readLog(t, b, "c1", enginetest.DropLabel("ship-it"))
	b.Change(t, "c1", enginetest.Retitle("Third"))
	want := []string{
		"0 card.edited to Third unread",
		"6 card.unlabeled",
		"5 card.moved; ship fired",
		`4 card.commented "please"`,
		"3 card.edited to Other",
		"2 card.labeled; ship lacks: it is in open",
		"1 card.created",
	}
	for size := 1; size <= len(want)+1; size++ {
		require.Equal(t, want, timelineOf(t, b, "c1", size), "in pages of %d", size)
	}

	// Events go first. What rows and comments remember stays.
	b.Comment(t, "c1", "k2", strings.Repeat("long ", 500))
	b.Relayed(t, "c1")
	b.Drain(t)
	require.NoError(t, b.Real.EventRemoveMany(t.Context(), enginetest.Tenant, []int64{1, 2, 3, 4, 5, 6, 7, 8}))
	got := timelineOf(t, b, "c1", 1)
	require.Equal(t, got, timelineOf(t, b, "c1", 50))
	require.Len(t, got, 3)
	require.True(t, strings.HasPrefix(got[0], `0 card.commented "long`))
	require.Less(t, len(got[0]), 1100)
	require.Equal(t, []string{"5 card.moved; ship fired", `0 card.commented "please"`}, got[1:])
}

// What is said to be missing starts the bot, if it is the only thing.
func TestTimeline_OnlyOneThingIsMissing(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Subscribe(t, "two", "a", func(s *trigger.Subscription) { s.If.LabelsAll = []string{"a", "b"} })
	b.Subscribe(t, "moved", "a", func(s *trigger.Subscription) { s.On.To = "ready" })
	b.Subscribe(t, "people", "x")
	b.Create(t, "c1", "open")
	readLog(t, b, "c1", enginetest.AddLabel("a"))
	readLog(t, b, "c1", byBot("x"))
	readLog(t, b, "c1", enginetest.DropLabel("a"))
	readLog(t, b, "c1", enginetest.MoveTo("ready"))
	require.Equal(t, []string{
		"5 card.moved; moved lacks: it has no a",
		"4 card.unlabeled",
		"3 card.labeled; people lacks: a bot did this",
		"2 card.labeled; two lacks: it has no b",
		"1 card.created; people lacks: it has no x",
	}, timelineOf(t, b, "c1", 50))
	// What a trigger asked for then is not known if it was changed since.
	sub := b.Sub(t, "people")
	sub.Edited(b.Real.Now().Add(time.Second))
	require.NoError(t, b.Real.Subscriptions().Save(t.Context(), sub))
	require.False(t, slices.ContainsFunc(timelineOf(t, b, "c1", 50), func(l string) bool { return strings.Contains(l, "people") }))
}

func TestTimeline_ManyChangesAndRuns(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug", onKinds(tracker.KindEdited))
	b.Create(t, "c1", "open", "bug")
	const edits = 230
	for i := range edits {
		b.Change(t, "c1", enginetest.Retitle(fmt.Sprint("Title ", i)))
		if i%20 == 0 {
			b.Relayed(t, "c1")
		}
	}
	_, err := b.DeadLetters().SubscriptionRun(t.Context(), ops.RunParams{TenantID: enginetest.Tenant, SubscriptionID: "s1", CardID: "c1", Actor: enginetest.Mona, ID: "r1", Asked: b.Real.Now()})
	require.NoError(t, err)
	b.Relayed(t, "c1")
	b.Drain(t)
	all := timelineOf(t, b, "c1", 7)
	require.Len(t, all, edits+2)
	require.Contains(t, strings.Join(all[:30], "\n"), "ran s1; s1 pending")
	seen := make(map[string]bool)
	for _, line := range all {
		require.False(t, seen[line], line)
		seen[line] = true
	}
}

// The launch tells that it spent its label. A label that somebody takes off is a change.
func TestTimeline_SpentLabel(t *testing.T) {
	b := enginetest.Embedded(t)
	owing(t, b, enginetest.OneShot("bug"))
	b.Work(t, 1)
	b.Relayed(t, "c1")
	b.Drain(t)
	require.Equal(t, []string{"1 card.created; s1 fired"}, timelineOf(t, b, "c1", 50))
	readLog(t, b, "c1", enginetest.AddLabel("bug"))
	readLog(t, b, "c1", enginetest.DropLabel("bug"))
	require.Equal(t, "4 card.unlabeled", timelineOf(t, b, "c1", 50)[0])
}

// The checks of a commit are one entry, however many they are. They leave the card as it is.
func TestTimeline_ManyChecks(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug", onKinds(tracker.KindReview))
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	card, err := tracker.CardGet(t.Context(), b.Real, enginetest.Tenant, "c1")
	require.NoError(t, err)
	notice := func(kind tracker.Kind, n int) {
		_, err := b.Board.Relay.Append(t.Context(), enginetest.Tenant, []trigger.Event{{TenantID: enginetest.Tenant, Source: trigger.SourceCustom, BoardEvent: tracker.BoardEvent{
			EID: fmt.Sprintf("custom:%s:%d", kind, n), Kind: kind, CardID: "c1", BoardID: card.BoardID, After: card.Snapshot(), Notice: &tracker.Notice{Result: "success"},
		}}}, time.Now())
		require.NoError(t, err)
	}
	for i := range 150 {
		notice(tracker.KindCheckRun, i)
		notice(tracker.KindCheckRun, i) // once more
		if i%50 == 0 {
			notice(tracker.KindWorkflowRun, i)
		}
	}
	notice(tracker.KindReview, 1)
	notice(tracker.KindReview, 2)
	b.Drain(t)
	page, err := b.Explainer().Timeline(t.Context(), enginetest.Tenant, "c1", nil, 50)
	require.NoError(t, err)
	require.Nil(t, page.Next)
	var got []string
	for _, e := range page.Entries {
		got = append(got, fmt.Sprint(e.Kind, " ", len(e.Notices), " ", len(e.Rows)))
	}
	require.Equal(t, []string{"github.review 1 1", "github.review 1 1", "github.check_run 150 0", "github.workflow_run 3 0", "card.created 0 0"}, got)
	after, err := tracker.CardGet(t.Context(), b.Real, enginetest.Tenant, "c1")
	require.NoError(t, err)
	require.Equal(t, card, after)
}
