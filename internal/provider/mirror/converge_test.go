package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// writeAll writes what the tracker lacks of the card, an hour ago.
func (r *repairing) writeAll() {
	at := time.Now().Add(-time.Hour)
	for _, w := range Unsent(r.m, r.card) {
		_, _, err := Sending(r.m, w, "row", at)(r.card, at)
		require.NoError(r.t, err)
		_, _, err = Sent(r.m, w, provider.Written{At: at})(r.card, at)
		require.NoError(r.t, err)
	}
}

func TestALabelConvergesOnlyWhileItsWriteIsConfirmed(t *testing.T) {
	r := newRepairing(t)
	r.card.RemoveLabels([]string{"p1"})
	require.Nil(t, r.repair(), "it was not written")

	r.writeAll()
	r.card.Upstream.Facts[fieldLabel+"1"] = tracker.Fact{Value: "p1", At: r.issue.UpdatedAt}
	card := r.repair()
	require.Equal(t, []string{"p2", "p1"}, card.Labels)
	require.Equal(t, unknownSetter, setterOf(card, tracker.Setting{Label: "p1"}))

	r.card.Rev++
	require.Nil(t, r.repair(), "an earlier version has written the card")
	r.card.Rev--
	r.card.Upstream.Sent = append(r.card.Upstream.Sent, tracker.Sent{Field: provider.WriteLabel, Value: "p1", Off: true})
	require.Nil(t, r.repair(), "it is being written again")
}

func TestAMoveConvergesByItsWrittenValue(t *testing.T) {
	r := newRepairing(t)
	r.card.Upstream.Facts[fieldState] = tracker.Fact{Value: stateClosed}
	r.card.ColumnID = "no-status"
	r.writeAll()
	require.Nil(t, r.repair(), "the issue is open, as written")

	r.issue.Status.ID = "review"
	r.card.Upstream.Facts[r.m.statusKey()] = tracker.Fact{Value: "review", At: r.issue.UpdatedAt}
	require.Equal(t, "review", r.repair().ColumnID)
}

func TestALabelConvergesBackToItsWrittenValue(t *testing.T) {
	r := newRepairing(t)
	r.card.RemoveLabels([]string{"p1"})
	r.writeAll()
	new(merge).setField(r.card, fieldLabel+"1", "", "p1") // a person's addition, whose removal counts as an echo
	require.Equal(t, []tracker.ConfirmedEntry{{Name: "p1"}}, r.card.Upstream.Confirmed.Entries)
	r.issue.Labels = r.issue.Labels[1:]
	require.Equal(t, []string{"p2"}, r.repair().Labels)
}
