package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/browser"
)

// pasteAddress makes the editor's trigger post to a new Slack channel.
func pasteAddress(p *browser.Page) {
	p.Fill("What it does", "notify a Slack channel")
	p.Fill("Slack webhook address", "http://127.0.0.1:1/services/T0/B0/abcdefgh")
	p.Fill("Message", "Well done")
}

func TestForms_APastedAddressSurvivesAConflict(t *testing.T) {
	t.Parallel()
	s := newColleagues(t)
	p, _ := s.open("triggers/tag")
	p.Allow("status of 409")
	pasteAddress(p)
	s.applyFile(t, s.admin, `triggers: [{name: tag, on: {board: work, to: done}, do: {comment: Thanks}}]`)
	p.Click("button.main", "Save")
	p.See("#conflict", "Thanks")
	p.Click("button", "Save mine anyway")
	p.See("#say", "Saved")
	require.Contains(t, s.stored("subscriptions/tag"), "Well done")
}

func TestForms_APastedAddressSurvivesADeletion(t *testing.T) {
	t.Parallel()
	s := newColleagues(t)
	p, _ := s.open("triggers/tag")
	pasteAddress(p)
	require.Less(t, s.Send(t, s.admin, http.MethodDelete, "/v1/tenants/acme/subscriptions/tag", "*", "").Status, http.StatusMultipleChoices)
	p.Click("button.main", "Save")
	p.See("#rejection", "this trigger was deleted")
	// A double click sends one request, because a second visit of the next page would lose the message.
	p.Eval(`const original = fetch, save = document.querySelector('button.main')
		let saves = 0
		window.fetch = (to, options) => {
			if (to.endsWith('/triggers/new')) sessionStorage.saves = ++saves
			return original(to, options)
		}
		save.click()
		save.click()`)
	p.See("#say", "Created")
	p.Eval(`document.body.dataset.saves = sessionStorage.saves`)
	p.Count(1, `body[data-saves="1"]`)
	require.Contains(t, s.stored("subscriptions/tag"), "Well done")
}
