package web

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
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

	// An action in flight makes the undo take several steps, which need no page.
	row := trigger.Effect{
		ID: trigger.EffectID(trigger.EventID("acme", 99), "bill"), TenantID: "acme", Kind: trigger.KindAction, Lane: trigger.LaneActions,
		SubscriptionID: "bill", State: trigger.StateClaimed, ClaimID: "claim", NotBefore: s.Mem.Now().Add(time.Hour),
	}
	_, err := s.Mem.EffectMaterialize(t.Context(), "acme", []trigger.Effect{row})
	require.NoError(t, err)
	got := v.post(t, at, "confirmed", "1", "cards", "issues-1")
	got.shows(t, "Undoing bill: 0 cards", "continues if you leave this page")
	v.get(t, attentionPage).shows(t, "Undoing bill")
	require.NoError(t, s.Mem.EffectUpdate(t.Context(), row.Fence(), trigger.SetField("state", trigger.StateDone, trigger.StateClaimed)))
	v.until(t, card, "undid").shows(t, "undid bill", "unassigned")
	v.finishUndo(t, at, got).shows(t, "Restored 1 card.", "The trigger bill is paused.")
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
	v.finishUndo(t, at, v.post(t, at, form...)).shows(t, "Reverted 1 reaction", "Added the correction to 1 card.")
	v.get(t, card).shows(t, "Ignore that.")
	v.until(t, "/w/acme/triggers/chase", "Undone")
}

// finishUndo waits until an undo's page shows the result.
func (v *visitor) finishUndo(t *testing.T, at string, got seen) seen {
	t.Helper()
	if running := taskField.FindStringSubmatch(got.Body); running != nil {
		return v.awaitTask(t, taskAddress(at, running[1]))
	}
	return got
}

func TestAnUndoThatDiffersFromItsPreviewIsPreviewedAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const at = "/w/acme/triggers/bill/undo"
		s := setupVirtual(t)
		s.run(t)
		token := s.token(t, trigger.RoleEditor)
		s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"bill","on":{"kinds":["card.created"]},"do":{"add_labels":["due"]}}`, nil)
		s.cardIn(t, token, "First", "todo")
		s.cardIn(t, token, "Second", "todo")
		time.Sleep(time.Hour)
		s.cardIn(t, token, "Recent", "todo")
		time.Sleep(time.Second)
		v := s.as(t, trigger.RoleEditor)
		for _, c := range []struct{ previewed, field, value, want string }{
			{"?cards=issues-1", "cards", "", "3 cards"},
			{"", "label", "other", "0 cards"},
			{"", "reactions", "on", "3 cards"},
			{"", "since", "1m", "1 card"},
		} {
			got := v.submit(t, v.get(t, at+c.previewed), "selection", c.field, c.value, "confirmed", "1")
			got.shows(t, "Nothing was undone", "Undo would restore "+c.want+".")
		}
		preview := v.get(t, at+"?since=1m")
		time.Sleep(10 * time.Minute)
		v.submit(t, preview, "selection", "confirmed", "1").shows(t, "Restored 1 card.")
	})
}

func TestAnInterruptedUndoIsPreviewedAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const at = "/w/acme/triggers/bill/undo"
		s := setupVirtual(t)
		s.run(t)
		token := s.token(t, trigger.RoleEditor)
		s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"bill","on":{"kinds":["card.created"]},"do":{"add_labels":["due"]}}`, nil)
		s.cardIn(t, token, "Invoice", "todo")
		time.Sleep(time.Second)
		inFlight := trigger.Effect{
			ID: trigger.EffectID(trigger.EventID("acme", 99), "bill"), TenantID: "acme", Kind: trigger.KindAction, Lane: trigger.LaneActions,
			SubscriptionID: "bill", State: trigger.StateClaimed, ClaimID: "claim", NotBefore: s.Mem.Now().Add(time.Hour),
		}
		_, err := s.Mem.EffectMaterialize(t.Context(), "acme", []trigger.Effect{inFlight})
		require.NoError(t, err)
		v := s.as(t, trigger.RoleEditor)
		v.submit(t, v.get(t, at+"?cards=issues-1"), "selection", "confirmed", "1")
		s.pages.Stop()
		require.NoError(t, s.Mem.EffectUpdate(t.Context(), inFlight.Fence(), trigger.SetField("state", trigger.StateDone, trigger.StateClaimed)))

		s.pages.tasks = newTaskRunner()
		page := v.get(t, attentionPage)
		page.shows(t, "Unfinished: Undoing bill.")
		preview := v.submit(t, page, "task")
		preview.shows(t, "Undo would restore 1 card.", "Its work on other cards stays held.")
		v.submit(t, preview, "selection", "confirmed", "1").shows(t, "Restored 1 card.")
		require.NotContains(t, v.get(t, attentionPage).Body, "Unfinished")
	})
}

func TestAnUndoSaysWhatItCannotRevert(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		s.Subscribe(t)
		s.run(t)
		token := s.token(t, trigger.RoleEditor)
		v := s.as(t, trigger.RoleEditor)
		require.Contains(t, v.get(t, "/w/acme/triggers/greet").Body, "/w/acme/triggers/greet/undo")
		got := v.get(t, "/w/acme/triggers/greet/undo")
		got.shows(t, "revert what this trigger does: an offered action, a message or a launch")
		require.NotContains(t, got.Body, "0 cards")

		s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"bill","on":{"board":"issues","to":"done"},"do":{"add_labels":["due"]}}`, nil)
		s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"weekly","on":{"schedule":"0 0 * * 1"},"do":{"create":{"board":"issues","column":"todo","title":"Weekly report"}}}`, nil)
		card := s.cardIn(t, token, "Invoice", "done")
		v.post(t, "/w/acme/triggers/weekly/run")
		time.Sleep(time.Minute)
		v.post(t, "/w/acme/cards/"+card+"/delete")
		v.get(t, "/w/acme/triggers/bill/undo").shows(t, "leave some changes on 1 card", "Invoice", "remove the label due: the card was archived or deleted since")
		v.get(t, "/w/acme/triggers/weekly/undo").shows(t, "Created cards, which stay", "Weekly report")
	})
}

func TestAnUndoFindsALabelAsTheEditorSpellsIt(t *testing.T) {
	t.Parallel()
	s := newProductSite(t, 0)
	s.run(t)
	s.do(t, s.token, http.MethodPost, "/subscriptions", `{"name":"flag","on":{"kinds":["card.created"]},"do":{"add_labels":["`+siteHigh+`"]}}`, nil)
	s.do(t, s.token, http.MethodPost, "/card-changes", `{"key":"door","version":1,"create":{"board":"`+siteBoard+`","column":"`+siteTodo+`","title":"Door"}}`, nil)
	const at = "/w/acme/triggers/flag/undo"
	v := s.as(t, trigger.RoleEditor)
	v.until(t, at, "Undo would restore 1 card.")
	v.post(t, at, "label", "priority: high").shows(t, "Undo would restore 1 card.")
	v.post(t, at, "label", "Priority: Bug").shows(t, "There is no label “Priority: Bug”.")
	v.post(t, at, "label", "Bug").shows(t, "Undo would restore 0 cards.")
	wrong := v.post(t, at, "cards", "work-9")
	wrong.shows(t, "an existing card")
	require.NotContains(t, wrong.Body, "octo/hello")
}
