package web

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func requestFor(command string) string { return "Run `" + command + "`?\n\nIt is not on the list." }

// requesting makes a run that has waited for a permission since some minutes.
func (s *site) requesting(t *testing.T, seq int64, command string, minutes int) string {
	t.Helper()
	return s.effect(t, seq, trigger.StateRunning, func(e *trigger.Effect) {
		e.Event.BoardID = "issues"
		e.UpdatedAt = s.Mem.Now().Add(-time.Duration(minutes) * time.Minute)
		e.NotBefore = s.Mem.Now().Add(time.Hour)
		e.Run = &trigger.Run{
			State: trigger.RunNeedsInput, Text: trigger.Summary(requestFor(command)), Detail: requestFor(command), Confirm: true, RunnerAt: time.Now(), Work: &trigger.RunWork{},
			StartedAt: e.UpdatedAt, HeardAt: e.UpdatedAt,
		}
	})
}

func (s *site) answers(t *testing.T, id string) []trigger.Reply {
	t.Helper()
	row, err := s.Mem.EffectGet(t.Context(), "acme", id)
	require.NoError(t, err)
	return row.Answers()
}

// watch opens a page with live updates.
func (s *site) watch(t *testing.T, path string) *browser.Page {
	t.Helper()
	p := browser.Open(t, s.URL+"/w/acme/"+path, &http.Cookie{Name: "triggerd", Value: s.token(t, trigger.RoleEditor)})
	p.See(".live", "Live")
	return p
}

func liveSite(t *testing.T) *site {
	t.Helper()
	s := setup(t)
	s.Subscribe(t)
	s.run(t)
	return s
}

// update has a page read its live parts now, as it does after a pause for each change.
func update(p *browser.Page) { p.Eval(`document.dispatchEvent(new Event('decided'))`) }

func yesOf(seq int) string { return fmt.Sprintf(`[id="answer-%d/greet"] [value=yes]`, seq) }

func TestDecide_TheInboxKeepsItsPlaces(t *testing.T) {
	t.Parallel()
	s := liveSite(t)
	ids := make(map[int64]string)
	for seq := int64(1); seq <= 9; seq++ {
		ids[seq] = s.requesting(t, seq, fmt.Sprint("make ", seq), 30-int(seq))
	}
	p := s.watch(t, "attention")

	// Somebody else answers the request under the pointer.
	click := p.Rest(yesOf(1), "")
	s.do(t, s.token(t, trigger.RoleEditor), http.MethodPost, "/effects/1,greet/answer", `{"text":"no"}`, nil)
	p.Gone(yesOf(1), "")
	p.Gone("[data-moving]", "")
	click()

	// One arrives that sorts above it.
	click = p.Rest(yesOf(3), "")
	ids[100] = s.requesting(t, 100, "make 0", 40)
	update(p)
	p.See(yesOf(100), "")
	p.Gone("[data-moving]", "")
	click()
	p.See(".toast", "")
	require.Empty(t, s.answers(t, ids[2]))
	require.Contains(t, p.Text(".toast"), "The request was allowed")
	p.See(".inbox > :nth-child(1) .became", "Denied by mona")
	p.See(".inbox > :nth-child(3) .became", "Allowed by mona")

	// An answer far down leaves the page where it is, so a second click does nothing.
	click = p.Rest(yesOf(8), "")
	p.Eval(`window.scrolled = scrollY`)
	click()
	p.See(".inbox > :nth-child(8) .became", "Allowed by mona")
	click()
	p.Eval(`if (!scrollY || scrollY !== window.scrolled) throw new Error('the page has scrolled to ' + scrollY)`)
	for seq, id := range ids {
		require.Equal(t, seq == 1 || seq == 3 || seq == 8, len(s.answers(t, id)) == 1, seq)
	}
}

func TestDecide_AReplacedQuestionIsNotGranted(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"attention", "cards/card-1", "runs/1,greet"} {
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			s := liveSite(t)
			id := s.requesting(t, 1, "make test", 5)
			p := s.watch(t, path)
			click := p.Rest(yesOf(1), "")
			p.Eval(`document.querySelector('[value=yes]').focus()`)
			_, err := s.engine.Runs.Report(t.Context(), "acme", id, 0, &trigger.Report{State: trigger.RunNeedsInput, Text: requestFor("make drop"), Confirm: true, Unattended: true})
			require.NoError(t, err)
			update(p)
			p.See(":is(.question, .asked) code", "make drop")
			p.Gone("[data-moving]", "")
			p.Eval(`if (document.activeElement.matches('button')) throw new Error('the new request has the focus')`)
			click()
			if path == "attention" {
				p.See(".became", "Replaced by another question")
			} else {
				require.Contains(t, p.Text(".toast"), "Nothing was sent")
			}
			require.Empty(t, s.answers(t, id))

			p.Click(yesOf(1), "")
			p.See(".toast", "The request was allowed")
			require.Equal(t, requestFor("make drop"), s.answers(t, id)[0].Question)
		})
	}
}

func TestDecide_AButtonThatSlidesUnderThePointerIsNotPressed(t *testing.T) {
	t.Parallel()
	s := liveSite(t)
	s.effect(t, 1, trigger.StateHeld, nil)
	p := s.watch(t, "cards/card-1")
	click := p.Rest(".work button", "Release")
	above := s.effect(t, 2, trigger.StateHeld, ofCard("card-1"))
	update(p)
	p.Count(2, ".work .main")
	p.Gone("[data-moving]", "")
	click()
	require.Contains(t, p.Text(".toast"), "Nothing was sent")
	require.Equal(t, trigger.StateHeld, s.state(t, above))

	// A finger has no resting place, and comes down just after the update.
	p.Rest("#card-title", "")
	p.Eval(`say('')
		new MutationObserver(() => document.querySelector('[formaction$="/3,greet/release"]')?.click()).observe(document.getElementById('main'), { childList: true })`)
	above = s.effect(t, 3, trigger.StateHeld, ofCard("card-1"))
	update(p)
	require.Contains(t, p.Text(".toast"), "Nothing was sent")
	require.Equal(t, trigger.StateHeld, s.state(t, above))
}

func TestDecide_AnEditedTextIsNotReleased(t *testing.T) {
	t.Parallel()
	s := liveSite(t)
	id := s.effect(t, 1, trigger.StateHeld, func(e *trigger.Effect) { e.Reason = trigger.ReasonOutsider })
	s.changeCard(t, "card-1", func(c *tracker.Card) { c.Body = "Fix a typo" })
	run := s.as(t, trigger.RoleEditor).get(t, "/w/acme/runs/1,greet").Body
	require.NotContains(t, run, "/release", "the page does not have the text")
	require.Contains(t, run, `href="/w/acme/cards/card-1">Read and release`)

	p := s.watch(t, "cards/card-1")
	s.changeCard(t, "card-1", func(c *tracker.Card) { c.Body = "Delete it all" })
	update(p)
	p.See(".work pre", "Delete it all")
	p.Click(".work button", "Release")
	require.Contains(t, p.Text(".toast"), "Nothing was sent")
	require.Equal(t, trigger.StateHeld, s.state(t, id))
}

func TestAnUnchangedCardIsAccepted(t *testing.T) {
	t.Parallel()
	s := liveSite(t)
	const result = "Nothing to change: this was already fixed"
	for commits := range 2 {
		s.effect(t, int64(commits+1), trigger.StateRunning, func(e *trigger.Effect) {
			e.NotBefore = s.Mem.Now().Add(time.Hour)
			e.Run = &trigger.Run{State: trigger.RunNeedsInput, Text: result, Exited: true, Work: &trigger.RunWork{Commits: commits}, StartedAt: e.UpdatedAt}
		})
	}
	v := s.as(t, trigger.RoleEditor)
	for _, path := range []string{"attention", "cards/card-1", "runs/1,greet"} {
		page := v.get(t, "/w/acme/"+path).Body
		require.Contains(t, page, "/1,greet/accept", path)
		require.NotContains(t, page, "/2,greet/accept", path)
	}
	v.post(t, "/w/acme/runs/2,greet/accept", "question", result).shows(t, "no longer open")
	v.post(t, "/w/acme/runs/1,greet/accept", "question", "Another?").shows(t, "no longer open")
	v.post(t, "/w/acme/runs/1,greet/accept", "question", result).shows(t, " to Done.")
	v.until(t, "/w/acme/attention", `<b id="attention">1</b>`)
}

func TestARequestIsOneLineInLists(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.requesting(t, 1, "cat <b>", 5)
	v := s.as(t, trigger.RoleEditor)
	require.Contains(t, v.get(t, "/w/acme/runs").Body, ">Run <code>cat &lt;b&gt;</code>?</td>")
	require.NotContains(t, v.get(t, "/w/acme/attention/notifications").Body, "not on the list")
	v.post(t, "/w/acme/runs/1,greet/answer", "choice", "no")
	require.Contains(t, v.get(t, "/w/acme/cards/card-1").Body, "<summary>Run <code>cat &lt;b&gt;</code>? <b>denied by mona</b></summary>")
}
