package githubsync

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// project is the project of the tests. Its statuses are the columns of the board, and its closed
// issues have the status done.
var project = &trigger.HookFollow{ProjectID: "P", StatusFieldID: "F", Statuses: []trigger.HookStatus{
	{ID: "s1", Name: "Todo", Column: "open"}, {ID: "s2", Name: "Ready", Column: "ready"}, {ID: "s3", Name: "Doing", Column: "doing"},
}}

func withProject() Mapping {
	m := mapping
	m.Project = project
	return m
}

// story is one issue on GitHub, which may be on a project, with its card. Both change, while webhooks
// are lost, doubled or late, and while triggerd writes and asks.
type story struct {
	t   *testing.T
	m   Mapping
	r   *rand.Rand
	now time.Time
	// ahead is how much the database's clock is before GitHub's.
	ahead time.Duration
	log   []string

	// On GitHub:
	issue     Issue
	item      githubapi.Item
	past      []githubapi.Past
	changed   map[string]time.Time
	onTheWay  []delivery
	connected time.Time

	// Here:
	card   *tracker.Card
	looked time.Time
	events []*tracker.BoardEvent
	// set and entered count how often a person has set the label bug, or has moved the card to Ready,
	// here or on GitHub. The others count the launches for that.
	set, entered, forLabel, forColumn int
	// told counts those on GitHub that were told in time: a webhook or a look came before the next
	// change. id is the webhook's; empty once the change was told, or is over.
	told int
	id   string
	// writing is what the worker has begun to write.
	writing *Write
	wrote   bool
	began   time.Time
	at      time.Time
	labels  []githubapi.Label
}

func newStory(t *testing.T, m Mapping, seed uint64) *story {
	s := &story{
		t: t, m: m, r: rand.New(rand.NewPCG(seed, 7)), now: now, changed: make(map[string]time.Time),
		issue: Issue{Number: 7, Title: "T", State: stateOpen, User: people["mona"], CreatedAt: now.AddDate(0, -1, 0), UpdatedAt: now.AddDate(0, -1, 0), Labels: boundedList[Label]{}, Assignees: boundedList[User]{}},
		item:  githubapi.Item{ID: "I", ProjectID: "P", Repository: "o/r", RepositoryID: 1, Number: 7, UpdatedAt: now.AddDate(0, -1, 0)},
	}
	s.looked, s.connected = now, now
	s.say("TRIGGERD_TEST_SEED=%d", seed)
	return s
}

func (s *story) say(format string, args ...any) {
	s.log = append(s.log, fmt.Sprintf("%5.1f ", s.now.Sub(now).Seconds())+fmt.Sprintf(format, args...))
}

// apply changes the card as the engine does.
func (s *story) apply(what string, f tracker.Changer) error {
	was, at := s.card, s.now.Add(s.ahead)
	next, event, err := f(was.Clone(), at)
	if err != nil || next == nil {
		return err
	}
	require.NoError(s.t, next.Validate())
	if was != nil {
		next.Rev = was.Rev
	}
	next.Rev++
	next.TrackLabels(at)
	s.card = next
	if event == nil {
		return nil
	}
	event.After = next.Snapshot()
	if was != nil && event.Before == nil {
		event.Before = was.Snapshot()
	}
	s.events = append(s.events, event)
	if s.m.Project != nil {
		s.say("    %s: %s %s → %s", what, event.Kind, columnOf(event.Before), columnOf(event.After))
	} else {
		s.say("    %s: %s +%v -%v", what, event.Kind, event.Added, event.Removed)
	}
	if event.Kind == tracker.KindImported || event.Actor.Kind == tracker.ActorBot {
		return nil
	}
	if event.After.HasLabel("bug") && (event.Before == nil || !event.Before.HasLabel("bug")) {
		s.forLabel++
	}
	if event.After.ColumnID == "ready" && columnOf(event.Before) != "ready" {
		s.forColumn++
	}
	return nil
}

func columnOf(c *tracker.Snapshot) string {
	if c == nil {
		return ""
	}
	return c.ColumnID
}

func (s *story) hasLabel(name string) int {
	return slices.IndexFunc(s.issue.Labels, func(l Label) bool { return l.Name == name })
}

// onGitHub changes the issue on GitHub, which sends a webhook. It reports whether there was anything
// to change.
func (s *story) onGitHub(by User, action, value string) bool {
	at := s.now.Truncate(time.Second)
	s.changed[action+value] = s.now // also if it has that already: a write of triggerd's own
	d := &IssueDelivery{Action: action, Sender: by, Repository: &Repository{ID: 1, FullName: "o/r", HTMLURL: "https://github.com/o/r"}}
	// GitHub's history can have another time for the change.
	p := githubapi.Past{Action: action, Value: value, By: githubapi.Account{ID: by.ID, Login: by.Login, Bot: by.isBot()}, At: at.Add(time.Duration(s.r.IntN(5)-2) * time.Second)}
	i := s.hasLabel(value)
	s.issue.Labels = slices.Clone(s.issue.Labels)
	switch action {
	case actionLabeled:
		if i >= 0 {
			return false
		}
		d.Label = &Label{labelID(value), value}
		s.issue.Labels = append(s.issue.Labels, *d.Label)
	case actionUnlabeled:
		if i < 0 {
			return false
		}
		d.Label = &Label{labelID(value), value}
		s.issue.Labels = slices.Delete(s.issue.Labels, i, i+1)
	case actionClosed, actionReopened:
		if (s.issue.State == stateClosed) == (action == actionClosed) {
			return false
		}
		s.issue.State = map[string]string{actionClosed: stateClosed, actionReopened: stateOpen}[action]
	case actionStatus:
		if s.item.StatusID == value {
			return false
		}
		name := func(id string) string {
			for _, o := range project.Statuses {
				if o.ID == id {
					return o.Name
				}
			}
			return ""
		}
		p.Value, p.Was, p.Project = name(value), name(s.item.StatusID), "P"
		item := ItemDelivery{Action: actionEdited, Sender: by, from: s.item.StatusID, to: value, toKnown: true, updatedAt: at}
		s.item.StatusID, s.item.StatusAt, s.item.UpdatedAt = value, at, at
		d = item.For(&s.item, trigger.GitHubServer)
	}
	s.past = append(s.past, p)
	if action != actionStatus {
		s.issue.UpdatedAt = at
		snapshot := s.issue
		d.Issue = &snapshot
	}
	id := v1(s.now.Add(time.Duration(len(s.past)) * time.Microsecond))
	s.onTheWay = append(s.onTheWay, delivery{id, d})
	switch {
	case action == actionLabeled && value == "bug", action == actionStatus && value == "s2":
		s.id = id
	case action == actionUnlabeled && value == "bug", action == actionStatus:
		s.id = ""
	}
	s.say("GitHub: %s %s %s", by.Login, action, value)
	return true
}

// deliver merges a webhook. If it needs a look at GitHub, that is done first.
func (s *story) deliver(d delivery) {
	s.say("  webhook: %s of %v", d.d.Action, deliverySecond(d.id))
	err := s.apply("webhook", Merge(s.m, d.id, d.d))
	if errors.Is(err, mirror.ErrNoCard) {
		s.look()
		err = s.apply("webhook", Merge(s.m, d.id, d.d))
	}
	require.NoError(s.t, err)
	if d.id == s.id {
		s.told, s.id = s.told+1, ""
	}
}

func deliverySecond(id string) float64 {
	t := mirror.DeliveryTime(id)
	return t.Sub(now).Seconds()
}

// look is the catch-up.
func (s *story) look() {
	if s.id != "" {
		s.told, s.id = s.told+1, ""
	}
	issue, item := s.issue, s.item
	f := Found{Repository: githubapi.Repository{ID: 1, FullName: "o/r", HTMLURL: "https://github.com/o/r"}, Issue: &issue, At: s.now.Add(s.ahead), Since: s.looked}
	s.compare(&f)
	if s.m.Project != nil {
		if f.Item = &item; s.card != nil {
			f.Issue = nil
		}
		s.compare(&f)
	}
	s.looked = s.now.Add(-5 * time.Second)
}

func (s *story) compare(f *Found) {
	if !Behind(s.m, s.card, f) {
		s.say("  look: nothing is missing")
		return
	}
	f.History = s.past
	missed, err := Missed(s.m, s.card, f)
	require.NoError(s.t, err)
	for _, d := range missed {
		s.say("  look: %s", d.Change("").Action)
		require.NoError(s.t, s.apply("look", Merge(s.m, "", d)))
	}
}

// write does the next step of what triggerd writes to GitHub.
func (s *story) write(mayFail bool) (more bool) {
	switch {
	case s.writing == nil:
		list := Unsent(s.m, s.card)
		if len(list) == 0 {
			return false
		}
		err := s.apply("write", Sending(s.m, list[0], fmt.Sprint("row", s.r.IntN(2)), s.now))
		if errors.Is(err, mirror.ErrWriting) {
			return true
		}
		require.NoError(s.t, err)
		s.writing, s.wrote, s.began = &list[0], false, s.now
		s.say("  write: sending %+v", list[0])
	case !s.wrote && ((mayFail && s.r.IntN(8) == 0) || s.now.Sub(s.began) > window.Request-time.Second):
		s.say("  write: the request did not arrive")
		if s.r.IntN(2) == 0 { // otherwise it is unknown
			require.NoError(s.t, s.apply("write", NotSent(*s.writing)))
		}
		s.writing = nil
	case !s.wrote:
		w := s.writing
		s.wrote, s.at, s.labels = true, s.now.Truncate(time.Second), nil
		switch {
		case w.Field == WriteStatus:
			s.onGitHub(people["mona"], actionStatus, w.Value)
		case w.Field == WriteState && w.Value == stateClosed:
			s.onGitHub(people["mona"], actionClosed, "")
		case w.Field == WriteState:
			s.onGitHub(people["mona"], actionReopened, "")
		case w.Off:
			s.onGitHub(people["mona"], actionUnlabeled, w.Value)
		default:
			s.onGitHub(people["mona"], actionLabeled, w.Value)
			for _, l := range s.issue.Labels {
				s.labels = append(s.labels, githubapi.Label{ID: l.ID, Name: l.Name})
			}
		}
	case (mayFail && s.r.IntN(8) == 0) || s.now.Sub(s.began) > window.Request:
		s.say("  write: the answer is lost")
		s.writing = nil
	default:
		s.say("  write: answered")
		require.NoError(s.t, s.apply("write", Sent(s.m, *s.writing, s.at, s.labels)))
		s.writing = nil
	}
	return true
}

// onBoard changes the card as a person does here.
func (s *story) onBoard(kind tracker.Kind, change func(*tracker.Card)) {
	require.NoError(s.t, s.apply("board", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		change(card)
		return card, &tracker.BoardEvent{Kind: kind}, nil
	}))
}

func (s *story) text() string { return strings.Join(s.log, "\n") }
