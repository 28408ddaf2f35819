package mirror

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// triggerd reopens an issue. In the next second, a person closes the issue, and perhaps reopens it.
func TestARevertedWriteExplainsNoLaterChange(t *testing.T) {
	t.Parallel()
	const written, reverted = time.Minute, time.Minute + time.Second
	m := Mapping{BoardID: "work", OpenColumn: "todo", ClosedColumn: "done"}
	snapshot := func(t *testing.T, at time.Duration, closed bool) *Change {
		t.Helper()
		d := labeledIssue(t, maintainer, "text", at)
		d.Issue.Closed = closed
		d.Status = nil
		return d
	}
	// webhook returns a delivery of GitHub, whose id contains the order.
	webhook := func(t *testing.T, order int, at time.Duration, action provider.Kind) *Change {
		t.Helper()
		d := snapshot(t, at, action == provider.Closed)
		d.Action = action
		d.Sender = maintainer
		d.ID = fmt.Sprintf("%08x-0000-11f0-8000-000000000000", order)
		return d
	}
	polled := snapshot(t, reverted, false)
	polled.Asked = openedAt.Add(time.Hour)
	for name, c := range map[string]struct {
		last *Change
		want string
	}{
		"the person's reopening":     {webhook(t, 4, reverted, provider.Reopened), "todo"},
		"a poll after the reopening": {polled, "todo"},
		"the write's echo":           {webhook(t, 2, written, provider.Reopened), "done"},
		"an echo that is dated late": {webhook(t, 2, reverted+time.Second, provider.Reopened), "done"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			card, _ := mergeAll(t, m, nil, []*Change{snapshot(t, 0, false), webhook(t, 1, time.Second, provider.Closed)})
			require.Equal(t, "done", card.ColumnID)
			card.ColumnID = "todo"
			reopen := provider.Write{Field: provider.WriteState, Value: stateOpen}
			at := openedAt.Add(written)
			for _, step := range []tracker.Changer{Sending(m, reopen, "row", at), Sent(m, reopen, provider.Written{At: at})} {
				_, _, err := step(card, at)
				require.NoError(t, err)
			}

			card, _ = mergeAll(t, m, card, []*Change{webhook(t, 3, reverted, provider.Closed)})
			require.Equal(t, "done", card.ColumnID)
			card, _ = mergeAll(t, m, card, []*Change{c.last})
			require.Equal(t, c.want, card.ColumnID)
		})
	}
}

// Five seconds after triggerd's write, people revert it and repeat it within one second. Their webhooks arrive reversed.
func TestARepetitionOfAnOwnWriteOvertakesItsOpposite(t *testing.T) {
	t.Parallel()
	const written, repeated = time.Minute, time.Minute + 5*time.Second
	m := Mapping{BoardID: "work", OpenColumn: "todo", ClosedColumn: "done"}
	webhook := func(order int, at time.Duration, action provider.Kind) *Change {
		d := labeledIssue(t, maintainer, "text", at)
		d.Status = nil
		d.Issue.Closed = action == provider.Closed
		if action == provider.Unlabeled {
			d.Issue.Labels = []provider.Named{}
		}
		d.Action = action
		d.Value = agentLabel
		d.Sender = maintainer
		d.ID = fmt.Sprintf("%08x-0000-11f0-8000-000000000000", order)
		return d
	}
	for own, opposite := range map[provider.Kind]provider.Kind{
		provider.Reopened: provider.Closed, provider.Closed: provider.Reopened,
		provider.Labeled: provider.Unlabeled, provider.Unlabeled: provider.Labeled,
	} {
		want, _ := mergeAll(t, m, nil, []*Change{webhook(1, time.Second, own)})
		card, _ := mergeAll(t, m, nil, []*Change{webhook(1, time.Second, opposite)})
		card.ColumnID = want.ColumnID
		card.Labels = want.Clone().Labels
		w, at := Unsent(m, card)[0], openedAt.Add(written)
		for _, step := range []tracker.Changer{Sending(m, w, "row", at), Sent(m, w, provider.Written{At: at, Added: agentLabel})} {
			_, _, err := step(card, at)
			require.NoError(t, err)
		}

		card, _ = mergeAll(t, m, card, []*Change{webhook(4, repeated, own), webhook(3, repeated, opposite)})
		require.Empty(t, tracker.KindOfChange(want, card), "%s, then an earlier webhook", own)
		card, _ = mergeAll(t, m, card, []*Change{webhook(5, repeated, opposite)})
		require.NotEmpty(t, tracker.KindOfChange(want, card), "%s, then a later webhook", own)
	}
}

// While triggerd removes a label, a person removes it and adds it again. triggerd's request arrives last, but the
// person's addition is reported after its response.
func TestACardFollowsARemovalThatOvertookAPerson(t *testing.T) {
	t.Parallel()
	const added, removed = time.Minute, time.Minute + time.Second
	m := Mapping{BoardID: "work", OpenColumn: "todo", ClosedColumn: "done"}
	snapshot := func(t *testing.T, at time.Duration, labels ...provider.Named) *Change {
		t.Helper()
		d := labeledIssue(t, maintainer, "text", at)
		d.Issue.Labels = append([]provider.Named{}, labels...)
		return d
	}
	entry := func(t *testing.T, seq int64, at time.Duration, kind provider.Kind) *Change {
		t.Helper()
		return snapshot(t, at).with(&provider.Action{Kind: kind, Value: agentLabel, By: maintainer, At: openedAt.Add(at), Seq: seq})
	}
	for name, report := range map[string]*Change{"its entry": entry(t, 4, removed, provider.Unlabeled), "a snapshot": snapshot(t, removed+time.Second)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			card, _ := mergeAll(t, m, nil, []*Change{snapshot(t, 0, agentLabel)})
			card.Labels = nil
			removal := provider.Write{Field: provider.WriteLabel, Value: agentLabel.Name, Off: true}
			_, _, err := Sending(m, removal, "row", openedAt.Add(added))(card, openedAt)
			require.NoError(t, err)
			card, _ = mergeAll(t, m, card, []*Change{entry(t, 2, added, provider.Unlabeled)})
			_, _, err = Sent(m, removal, provider.Written{At: openedAt.Add(removed)})(card, openedAt)
			require.NoError(t, err)
			card, _ = mergeAll(t, m, card, []*Change{entry(t, 3, added, provider.Labeled)})
			require.Equal(t, []string{agentLabel.Name}, card.Labels)

			card, _ = mergeAll(t, m, card, []*Change{report})
			require.Empty(t, card.Labels)
			require.Empty(t, Unsent(m, card))
		})
	}
}

// triggerd adds a label and removes it again. Two seconds later, a person adds the label.
func TestAReversedWriteExplainsNoLaterSnapshot(t *testing.T) {
	t.Parallel()
	const written, added = time.Minute, time.Minute + 2*time.Second
	m := Mapping{BoardID: "work", OpenColumn: "todo", ClosedColumn: "done"}
	unlabeled := labeledIssue(t, maintainer, "text", 0)
	unlabeled.Issue.Labels = []provider.Named{}
	card, _ := mergeAll(t, m, nil, []*Change{unlabeled})
	at := openedAt.Add(written)
	for _, labels := range [][]string{{agentLabel.Name}, nil} {
		card.Labels = labels
		w := Unsent(m, card)[0]
		for _, step := range []tracker.Changer{Sending(m, w, "row", at), Sent(m, w, provider.Written{At: at, Added: agentLabel})} {
			_, _, err := step(card, at)
			require.NoError(t, err)
		}
	}

	card, _ = mergeAll(t, m, card, []*Change{labeledIssue(t, maintainer, "text", added)})
	require.Empty(t, card.Labels, "a webhook's snapshot may be from between the writes")
	require.Empty(t, Unsent(m, card))

	polled := labeledIssue(t, maintainer, "text", added)
	polled.Asked = openedAt.Add(added + time.Second)
	card, _ = mergeAll(t, m, card, []*Change{polled})
	require.Equal(t, []string{agentLabel.Name}, card.Labels)
}

// reversedLabel returns a card to whose issue triggerd has added the label agent, and removed it again.
func reversedLabel(t *testing.T, m Mapping, added, removed time.Duration) *tracker.Card {
	t.Helper()
	bare := labeledIssue(t, maintainer, "text", 0)
	bare.Status = nil
	bare.Issue.Labels = []provider.Named{}
	card, _ := mergeAll(t, m, nil, []*Change{bare})
	write := func(after time.Duration, labels ...string) {
		card.Labels = labels
		w := provider.Write{Field: provider.WriteLabel, Value: agentLabel.Name, Off: len(labels) == 0}
		at := openedAt.Add(after)
		for _, step := range []tracker.Changer{Sending(m, w, "row", at), Sent(m, w, provider.Written{At: at, Added: agentLabel})} {
			_, _, err := step(card, at)
			require.NoError(t, err)
		}
	}
	write(added, agentLabel.Name)
	write(removed)
	return card
}

func TestMillisecondsTellAPersonFromTheEchoOfAReversedWrite(t *testing.T) {
	t.Parallel()
	const added, removed = time.Minute + 100*time.Millisecond, time.Minute + 400*time.Millisecond
	m := Mapping{BoardID: "work", OpenColumn: "todo", ClosedColumn: "done"}
	for name, c := range map[string]struct {
		at      time.Duration
		labeled bool
	}{
		"the echo":                     {added, false},
		"a person":                     {removed + 200*time.Millisecond, true},
		"a late echo in whole seconds": {time.Minute + time.Second, false},
	} {
		webhook := labeledIssue(t, maintainer, "text", c.at)
		webhook.Status = nil
		webhook.Action = provider.Labeled
		webhook.Value = agentLabel
		webhook.Sender = maintainer
		webhook.ID = "delivery"
		card, _ := mergeAll(t, m, reversedLabel(t, m, added, removed), []*Change{webhook})
		require.Equal(t, c.labeled, tracker.ContainsFold(card.Labels, agentLabel.Name), name)
	}
}

func TestTheHistoryTellsAPersonFromTheEchoOfAReversedWrite(t *testing.T) {
	t.Parallel()
	m := Mapping{BoardID: "work", OpenColumn: "todo", ClosedColumn: "done"}
	robot := provider.Person{Login: "robot"}
	for name, c := range map[string]struct {
		// by has those who add and remove the label in turns, within one second.
		by      []provider.Person
		labeled bool
	}{
		"a read between the writes":     {[]provider.Person{robot}, false},
		"a read between further writes": {[]provider.Person{robot, robot, robot}, false},
		"a person after both writes":    {[]provider.Person{robot, robot, maintainer}, true},
	} {
		found := Found{Now: labeledIssue(t, maintainer, "text", time.Minute)}
		for i, by := range c.by {
			kind := []provider.Kind{provider.Labeled, provider.Unlabeled}[i%2]
			found.History = append(found.History, provider.Action{Kind: kind, Value: agentLabel, By: by, At: openedAt.Add(time.Minute), Seq: int64(i + 1)})
		}
		card := reversedLabel(t, m, time.Minute, time.Minute)
		card, _ = mergeAll(t, m, card, found.actions(&m, card, found.Now))
		require.Equal(t, c.labeled, tracker.ContainsFold(card.Labels, agentLabel.Name), name)
	}
}
