package web

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/browser"
)

func TestForms_ATriggerStartsOnlyAsItsPageShowsIt(t *testing.T) {
	t.Parallel()
	s := newColleagues(t)
	s.do(t, s.admin, http.MethodPost, "/subscriptions/tag/pause", "", nil)
	require.Equal(t, http.StatusOK, s.Send(t, s.admin, http.MethodPost, "/v1/tenants/acme/subscriptions/tag/disable", "*", "").Status)
	p, _ := s.open("triggers/tag")
	p.Fill("Comment", "Well done")
	p.Click("summary", "Run it now")
	for _, control := range []string{"[formaction$=resume]", "[formaction$=enable]", "[formaction$=run]", "a[href$=run-all]"} {
		p.Eval(`document.getElementById('say').replaceChildren()`)
		p.Click(control, "")
		p.See("#say", "Save your changes first")
	}
	stored := s.storedTrigger(t, "tag")
	require.NotEmpty(t, stored.PausedBy)
	require.True(t, stored.Disabled)

	p.Click("button.main", "Save")
	p.See("#say", "Saved")
	s.visit(p, "triggers/tag")
	p.Click("a", "Load into the editor")
	p.See("#earlier", "earlier version")
	p.See(".live", "Live")
	p.Click("button", "Resume")
	p.See("#say", "Save your changes first")
	s.visit(p, "triggers/tag")
	p.Click("button", "Resume")
	p.Count(0, "[formaction$=resume]")
	p.See(".live", "Live")
	p.Count(0, "#not-saved")

	// A pause can't wait for a save, so the next page has the draft.
	p.Fill("Comment", "Thank you")
	p.Eval(`void (BeforeUnloadEvent.prototype.preventDefault = () => {})`) // leaves without the browser's question
	p.Click("button", "Pause")
	p.See("#not-saved", "Your changes are not saved yet")
	has(p, "[name='do.comment']", "Thank you")
	s.check(p, "not-saved")
	p.Click("button", "Resume")
	p.See("#say", "Save your changes first")
	stored = s.storedTrigger(t, "tag")
	require.NotEmpty(t, stored.PausedBy)
	require.Equal(t, "Well done", stored.Do.Comment)
}

func TestForms_BackMarksADraftAsUnsaved(t *testing.T) {
	t.Parallel()
	s := newColleagues(t)
	p, _ := s.open("boards/work/columns")
	p.Fill("Name of Ready", "Next up")
	p.Eval(`addEventListener('unload', () => {})`) // keeps the page out of the browser's own cache
	p.Click("nav a", "Runs")
	p.At("/w/acme/runs")
	p.Eval(`setTimeout(() => history.back(), 100)`)
	p.See("#not-saved", "Your changes are not saved yet")
	has(p, "[name='name:ready']", "Next up")
	s.check(p, "not-saved")
}

func TestForms_BackBringsNoPostedComment(t *testing.T) {
	t.Parallel()
	s := newColleagues(t)
	p, _ := s.open(s.card + "?from=mail")
	p.Fill("Comment", "Said once")
	p.Click("button", "Comment")
	p.See(".log", "Said once")
	goBackToAnEmptyBox(p)
}

// The page shows the comment live before the form's response arrives. The test loads the next page in place of that response.
func TestForms_BackBringsNoCommentThatWasPostedSlowly(t *testing.T) {
	t.Parallel()
	s := newColleagues(t)
	slow := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && strings.Contains(r.URL.Path, s.card) {
			s.api.ServeHTTP(httptest.NewRecorder(), r)
			w.WriteHeader(http.StatusNoContent)
			return
		}
		s.api.ServeHTTP(w, r)
	}))
	t.Cleanup(slow.Close)
	s.URL = slow.URL
	p, _ := s.open(s.card + "?from=mail")
	p.Fill("Comment", "Said once")
	p.Click("button", "Comment")
	p.See(".log", "Said once")
	p.Eval(`addEventListener('unload', () => {})`) // keeps the page out of the browser's own cache
	p.Eval(`document.body.dataset.left = ''; setTimeout(() => location.assign(location.pathname))`)
	p.Count(1, "body:not([data-left]) #say-it")
	goBackToAnEmptyBox(p)
}

func goBackToAnEmptyBox(p *browser.Page) {
	p.See(".live", "Live")
	p.Eval(`document.body.dataset.posted = ''; setTimeout(() => history.back(), 100)`)
	p.Count(1, "body:not([data-posted]) #say-it")
	p.See(".live", "Live")
	p.Eval(`const timer = setInterval(() => {
		if (document.readyState !== 'complete') return
		clearInterval(timer)
		setTimeout(() => { document.body.dataset.box = document.getElementById('say-it').value })
	}, 20)`)
	p.Count(1, "body[data-box='']")
}
