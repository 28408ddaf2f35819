package web

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Triggers of the same bot can be told apart, and sentences about them name each thing once.
func TestTriggersOfOneBotAreNamed(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	token := s.token(t, trigger.RoleEditor)
	for _, name := range []string{"one", "two", "three"} {
		s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"`+name+`","bot":"implementer","on":{"board":"issues","kinds":["card.edited"]}}`, nil)
	}
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"back","bot":"implementer","mode":"promote","on":{"board":"issues","kinds":["run.succeeded"]}}`, nil)
	v := s.as(t, trigger.RoleEditor)
	v.get(t, "/w/acme/boards/issues").shows(t, "3 triggers apply in every column one starts implementer three starts implementer two starts implementer")
	v.get(t, "/w/acme/triggers").shows(t, "two When a card on issues is edited")
	card := v.get(t, "/w/acme/cards/"+s.cardIn(t, token, "One", "todo")).Body
	for _, name := range []string{"one", "two", "three"} {
		require.Contains(t, card, "</span> <b>"+name+"</b> <span>")
	}
	require.Contains(t, v.get(t, "/w/acme/triggers/back").Body, ">a run succeeds</option>", "the board has its own control")
}

func TestTheBotIsTheSubjectOfAReport(t *testing.T) {
	t.Parallel()
	e := &trigger.Event{Payload: `{"bot":"coder~k3f9x2"}`}
	e.Kind = trigger.KindRunFailed
	require.Equal(t, "coder failed", changeWords(&api.EffectDetail{Event: *e}, display.Names{}, titles{call: &call{}}).text())
}

// If no worker runs, the menu, the confirmation and the card agree.
func TestALaunchWithoutAWorkerIsQueued(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	token := s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/bots", `{"name":"script","kind":"pull"}`, nil)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"ship","bot":"script","on":{"board":"issues","to":"done"}}`, nil)
	card := "/w/acme/cards/" + s.cardIn(t, token, "One", "todo")
	v := s.as(t, trigger.RoleEditor)
	v.get(t, card+"/move").shows(t, "Launches script later: no runner is running for the bot")
	require.NotContains(t, v.post(t, card+"/move", "column", "done").Body, "script starts.")
	v.until(t, card, "<span>no runner is running for the bot</span></summary>")
}

func TestALaunchsPageNamesALockOrADraftAsItsCause(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	locked := s.effect(t, 1, trigger.StateFailed, func(row *trigger.Effect) {
		row.Event.Kind = tracker.KindPlanningChanged
		row.Event.Before = &tracker.Snapshot{}
		row.Event.After.Locked = true
		row.Event.After.LockReason = "spam"
	})
	drafted := s.effect(t, 2, trigger.StateFailed, func(row *trigger.Effect) {
		row.Event.Kind = tracker.KindPlanningChanged
		row.Event.Notice = &tracker.Notice{Result: tracker.PullUpdated}
	})
	v := s.as(t, trigger.RoleViewer)
	v.get(t, "/w/acme/runs/"+url.PathEscape(locked)).shows(t, "mona locked the conversation as spam")
	v.get(t, "/w/acme/runs/"+url.PathEscape(drafted)).shows(t, "a new draft state")
}
