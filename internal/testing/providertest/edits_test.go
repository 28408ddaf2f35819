package providertest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// editSetUp is what the moves of one world have in common.
type editSetUp struct {
	site string
	// off is the option of the connection's writes that is off.
	off           string
	pull, byLabel bool
}

var editSites = map[string]newEditSite{
	"github":          gitHubEditSite(),
	"github-project":  gitHubEditSite(Backlog, Ready, "Done"),
	"gitea":           giteaEditSite(""),
	"gitea-labels":    giteaEditSite("status"),
	"linear":          linearEditSite(nil),
	"linear-statuses": linearEditSite(map[string]string{"Dropped": "canceled", "Parked": "canceled", "Archive": "backlog"}),
}

var editWrites = map[string]trigger.HookWrites{
	"nothing":             {ClosePullRequests: trigger.On},
	"moves":               {ClosePullRequests: trigger.On, Moves: trigger.Off},
	"labels":              {ClosePullRequests: trigger.On, Labels: trigger.Off},
	"close_pull_requests": {},
}

// sampledSetUps are those of `make test`.
var sampledSetUps = []editSetUp{
	{site: "github", off: "nothing"},
	{site: "gitea-labels", off: "labels", byLabel: true},
	{site: "linear-statuses", off: "nothing"},
}

// editSetUps leaves out what a tracker lacks, and options that don't concern the move.
func editSetUps() (all []editSetUp) {
	for site := range editSites {
		for off := range editWrites {
			for _, s := range []editSetUp{{site, off, false, false}, {site, off, true, false}, {site, off, false, true}, {site, off, true, true}} {
				switch {
				case s.pull && strings.HasPrefix(site, "linear"):
				case !s.pull && off == "close_pull_requests":
				case site != "gitea-labels" && (s.byLabel || off == "labels"):
				default:
					all = append(all, s)
				}
			}
		}
	}
	return all
}

// editScene is the move of one card.
type editScene struct {
	// path has the columns that the card has passed before.
	path   []string
	to     string
	byRule bool

	title         string
	read          func() issueState
	before, after issueState
	// predicted has the lines of a rule's forecast and warnings, or a person's notice.
	predicted []string
	log       string
}

func editScenes() (all []*editScene) {
	paths := []string{"backlog", "backlog done", "backlog ready", "backlog dropped", "backlog archive", "backlog done archive"}
	for _, path := range tier.First(2, paths) {
		for _, to := range tier.First(3, []string{"ready", "parked", "dropped", "backlog", "done", "archive"}) {
			for _, byRule := range []bool{false, true} {
				if !strings.HasSuffix(path, to) {
					all = append(all, &editScene{path: strings.Fields(path), to: to, byRule: byRule, title: fmt.Sprint("scene-", len(all))})
				}
			}
		}
	}
	return all
}

func TestW32_ForecastsNoticesAndLogsAgreeWithTheIssue(t *testing.T) {
	t.Parallel()
	tier.Slow(t)
	for _, setUp := range editSetUps() {
		t.Run(fmt.Sprintf("%s,off=%s,pull=%t,label=%t", setUp.site, setUp.off, setUp.pull, setUp.byLabel), func(t *testing.T) {
			t.Parallel()
			tier.SoakUnless(t, slices.Contains(sampledSetUps, setUp))
			synctest.Test(t, func(t *testing.T) {
				scenes := editScenes()
				newEditWorld(t, editSites[setUp.site]).play(setUp, scenes)
				for _, s := range scenes {
					if wrong := s.disagreements(); len(wrong) > 0 {
						t.Errorf("%v to %s: %s\nissue: %+v, then %+v\npredicted: %q\nlog: %s",
							s.path, s.to, strings.Join(wrong, "; "), s.before, s.after, s.predicted, s.log)
					}
				}
			})
		})
	}
}

// play plays the scenes side by side, so that they share their waits.
func (w *editWorld) play(setUp editSetUp, scenes []*editScene) {
	for _, s := range scenes {
		s.read = w.site.add(s.title, setUp.pull)
	}
	w.begin()
	for _, step := range []int{1, 2} {
		for _, s := range scenes {
			if step < len(s.path) {
				w.move(s.title, s.path[step])
			}
		}
		w.settle()
	}
	w.editHook(func(hook *trigger.Hook) { hook.Writes = editWrites[setUp.off] })
	for _, s := range scenes {
		s.before = s.read()
		switch {
		case s.byRule:
			w.runRule(setUp, s)
		case setUp.byLabel:
			s.predicted = []string{w.noticeOf(s.title, "labels", `{"add": ["status/`+s.to+`"]}`)}
		default:
			s.predicted = []string{w.noticeOf(s.title, "move", `{"column": "`+s.to+`"}`)}
		}
	}
	w.settle()
	for _, s := range scenes {
		s.after = s.read()
		s.log = w.lastWrite(s.title)
		if s.byRule {
			require.Equal(w.t, s.log, w.loggedWrite(s.title), "the card's history and the trigger's log")
		}
	}
}

// runRule saves a sweep for the scene's card alone, and runs it.
func (w *editWorld) runRule(setUp editSetUp, s *editScene) {
	cards := trigger.CardsIssues
	if setUp.pull {
		cards = trigger.CardsPullRequests
	}
	do := "move: " + s.to
	if setUp.byLabel {
		do = "add_labels: [status/" + s.to + "]"
	}
	const rule = `name: %s, on: {board: conformance, schedule: "0 0 1 7 *", cards: %s}, if: {columns: [%s]}, when: 'card.title == "%[1]s"', do: {%[4]s}`
	var result apply.Result
	require.NoError(w.t, json.Unmarshal([]byte(w.rule(fmt.Sprintf(rule, s.title, cards, w.card(s.title).ColumnID, do))), &result))
	for _, change := range result.Changes {
		s.predicted = append(s.predicted, change.Forecast...)
		for _, warning := range change.Warnings {
			s.predicted = append(s.predicted, warning.Message)
		}
	}
	w.call(http.MethodPost, "subscriptions/"+s.title+"/run", `{"all": true}`)
}

// loggedWrite is lastWrite for the log of a trigger.
func (h *housekeeping) loggedWrite(name string) string {
	h.t.Helper()
	var log api.Page[ops.LogEntry]
	require.NoError(h.t, json.Unmarshal([]byte(h.call(http.MethodGet, "subscriptions/"+name+"/log", "")), &log))
	require.NotEmpty(h.t, log.Items)
	write := log.Items[0].Write
	require.NotNil(h.t, write, "%+v", log.Items[0])
	return string(write.State) + ": " + write.Text
}

func saysAny(text string, phrases ...string) bool {
	return slices.ContainsFunc(phrases, func(phrase string) bool { return strings.Contains(text, phrase) })
}

// prediction returns the predicted lines, without those about issues in the other state.
func (s *editScene) prediction() string {
	other := "for a closed "
	if s.before.closed {
		other = "for an open "
	}
	return strings.Join(slices.DeleteFunc(slices.Clone(s.predicted), func(line string) bool { return strings.HasPrefix(line, other) }), "\n")
}

// disagreements compares what triggerd has said with what has happened to the issue.
func (s *editScene) disagreements() (wrong []string) {
	reject := func(disagrees bool, what string) {
		if disagrees {
			wrong = append(wrong, what)
		}
	}
	changed := s.before != s.after
	closed := !s.before.closed && s.after.closed
	reopened := s.before.closed && !s.after.closed
	shown := strings.HasPrefix(s.log, "written")
	predicted := s.prediction()

	for _, said := range []struct{ name, text string }{{"the prediction", predicted}, {"the log", s.log}} {
		unwritten := saysAny(said.text, "is only on the board", "changes only the card")
		reject(unwritten && (changed || shown), said.name+" denies a write")
		reject(shown && saysAny(said.text, "but the tracker can't show"), said.name+" denies that the column is shown")
		reject(!shown && !saysAny(said.text, "only on the board", "can't show"), said.name+" omits that the column is not shown")
		reject(!reopened && saysAny(said.text, "reopens the", "reopens 1"), said.name+" invents a reopening")
		reject(reopened && !shown && !saysAny(said.text, "reopens the", "reopens 1"), said.name+" omits the reopening")
	}
	reject(changed && !saysAny(s.log, "written to"), "the log omits the write")
	reject(saysAny(s.log, "at that time"), "the log blames an edit of the connection")
	if s.byRule {
		reject(!saysAny(predicted, "moves 1 to"), "the forecast omits the move")
		reject(closed != saysAny(predicted, "closes 1"), "the forecast miscounts closings")
		reject(reopened && !saysAny(predicted, "reopens 1"), "the forecast miscounts reopenings")
		reject(closed && saysAny(predicted, "leaves the issue open", "leaves a pull request open"), "a warning denies the closing")
	}
	return wrong
}
