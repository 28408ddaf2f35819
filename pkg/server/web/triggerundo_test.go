package web

import (
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestUndoOnTheTriggersPage(t *testing.T) {
	t.Parallel()
	const at, card = "/w/acme/triggers/bill/undo", "/w/acme/cards/issues-1"
	s := setup(t)
	s.run(t)
	v, viewer := s.as(t, trigger.RoleEditor), s.as(t, trigger.RoleViewer)
	require.True(t, v.edit(t, "new").set("name", "bill", "event", "created", "bot", noBot+"assign", "do.assign", "maria").save())
	s.cardIn(t, s.token(t, trigger.RoleEditor), "Invoice", "todo")
	v.until(t, at, "Undo would restore 1 card.")
	require.Contains(t, v.get(t, "/w/acme/triggers/bill").Body, at)
	require.Equal(t, http.StatusForbidden, viewer.get(t, at).Status)
	require.Equal(t, http.StatusForbidden, viewer.post(t, at, "confirmed", "1").Status)
	require.Contains(t, v.get(t, at+"?since=soon").Body, "must be an age")
	v.get(t, at+"?confirmed=1").shows(t, "remove the assignee maria", "Pause and undo")
	v.get(t, at).shows(t, "Undo would restore 1 card.")
	v.post(t, at, "label", "other").shows(t, "Undo would restore 0 cards.")
	v.post(t, at, "cards", " issues-1, ").shows(t, "Undo would restore 1 card.", "Its work on other cards stays held.")

	// An action in flight makes the undo take several requests.
	row := trigger.Effect{
		ID: trigger.EffectID(trigger.EventID("acme", 99), "bill"), TenantID: "acme", Kind: trigger.KindAction, Lane: trigger.LaneActions,
		SubscriptionID: "bill", State: trigger.StateClaimed, ClaimID: "claim", NotBefore: s.Mem.Now().Add(time.Hour),
	}
	_, err := s.Mem.EffectMaterialize(t.Context(), "acme", []trigger.Effect{row})
	require.NoError(t, err)
	got := v.post(t, at, "confirmed", "1", "cards", "issues-1")
	got.shows(t, "Restored 0 cards so far")
	require.Contains(t, got.Body, `<input type="hidden" name="cards" value="issues-1">`)
	require.NoError(t, s.Mem.EffectUpdate(t.Context(), row.Fence(), trigger.SetField("state", trigger.StateDone, trigger.StateClaimed)))
	v.finishUndo(t, at, got, "confirmed", "1", "cards", "issues-1").shows(t, "Restored 1 card.", "The trigger bill is paused.")
	v.get(t, card).shows(t, "undid bill", "unassigned")
}

func TestUndoWithReactionsAndACorrection(t *testing.T) {
	t.Parallel()
	const at, card = "/w/acme/triggers/bill/undo", "/w/acme/cards/issues-1"
	s := setup(t)
	s.run(t)
	v := s.as(t, trigger.RoleEditor)
	token := s.token(t, trigger.RoleEditor)
	for _, body := range []string{
		`{"name":"bill","title":"Send bills","on":{"kinds":["card.created"]},"do":{"add_labels":["due","new"],"assign":["bo"],"comment":"Pay."}}`,
		`{"name":"chase","title":"Chase debts","if":{"labels_all":["due"]},"do":{"add_labels":["late"],"remove_labels":["new"]}}`,
	} {
		s.do(t, token, http.MethodPost, "/subscriptions", body, nil)
	}
	s.cardIn(t, token, "Invoice", "todo")
	v.until(t, at, "The trigger Chase debts reacted with 1 action.").shows(t, "Chase debts has changed it since", "It first pauses Send bills", "(24 h ago)")
	preview := v.post(t, at, "reactions", "on", "comment", "Ignore that.")
	preview.shows(t, "remove the label late", "Undo would add the correction to 1 card.")
	require.Equal(t, 1, strings.Count(preview.Body, "Invoice"), "a card has one row")

	form := []string{"confirmed", "1", "reactions", "on", "comment", "Ignore that."}
	require.Equal(t, http.StatusForbidden, s.as(t, trigger.RoleViewer).post(t, at, form...).Status)
	v.finishUndo(t, at, v.post(t, at, form...), form...).shows(t, "Reverted 1 reaction", "Added the correction to 1 card.")
	v.get(t, card).shows(t, "Ignore that.")
	v.until(t, "/w/acme/triggers/chase", "Undone")
}

// finishUndo continues an undo until its page shows the result.
func (v *visitor) finishUndo(t *testing.T, at string, got seen, form ...string) seen {
	t.Helper()
	for carried := regexp.MustCompile(`name="carried" value="([^"]*)"`); carried.MatchString(got.Body); {
		got = v.post(t, at, append([]string{"carried", html.UnescapeString(carried.FindStringSubmatch(got.Body)[1])}, form...)...)
	}
	return got
}
