package githubsync

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// A sequence has the deliveries that a hook gets, in the order of arrival. Each step
// has the form
//
//	[who:] action [detail] @second{labels in the snapshot} [closed] [word=value ...]
//
// With @5.2, the time in the delivery's id is 5.2 seconds, and the snapshot has second 5.
// Steps without a second happen on the board. With "write", triggerd begins to write to GitHub what
// was changed there.
type sequence struct {
	what     string
	age      string // new: opened at second 0; old: without a card; known: old, with a card that has these labels
	labels   string
	steps    string
	launches int    // by a trigger on people's changes, for open cards with the label bug
	cards    string // the cards at the end, see brief
}

var sequences = []sequence{
	{"opened with two labels, in order", "new", "", "opened @0.1{bug docs}; labeled bug @0.2{bug docs}; labeled docs @0.3{bug docs}", 1, "open: bug, docs"},
	{"the same, a `labeled` first", "new", "", "labeled docs @0.3{bug docs}; opened @0.1{bug docs}; labeled bug @0.2{bug docs}", 1, "open: bug, docs"},
	{"the same, `opened` last and without labels", "new", "", "labeled bug @0.2{bug}; labeled docs @0.3{bug docs}; opened @0.1{}", 1, "open: bug, docs"},
	{"the same, all lost but one", "new", "", "labeled docs @0.3{bug docs}", 1, "open: bug, docs"},
	{"`opened` came before its labels were set", "new", "", "opened @0.1{}; labeled bug @0.2{bug}", 1, "open: bug"},
	{"an old issue is labelled", "old", "", "labeled bug @0{bug docs}", 1, "open: bug, docs"},
	{"an old issue is labelled otherwise: no launch for what it had", "old", "", "labeled docs @0{bug docs}", 0, "open: bug, docs"},
	{"an old issue gets two labels at the same time, the other delivery first", "old", "", "labeled docs @0.2{bug docs}; labeled bug @0.1{bug docs}", 1, "open: bug, docs"},
	{"an old issue is opened again", "old", "", "reopened @0{bug}", 1, "open: bug"},
	{"set, taken off, set again", "known", "", "labeled bug @5{bug}; unlabeled bug @9{}; labeled bug @20{bug}", 2, "open: bug"},
	{"the same, `unlabeled` lost", "known", "", "labeled bug @5{bug}; labeled bug @20{bug}", 2, "open: bug"},
	{"a `labeled` is replayed under later ids", "known", "", "labeled bug @5.1{bug}; labeled bug @5.2{bug}; labeled bug @5.3{bug}", 1, "open: bug"},
	{"spent, then replayed under a later id", "known", "", "labeled bug @5.1{bug}; spend bug; labeled bug @5.2{bug}", 1, "open"},
	{"a `closed` is replayed after a move on the board", "known", "", "closed @5.1{} closed; move doing; closed @5.2{} closed", 0, "doing"},
	{"set, taken off, set again within a second", "known", "", "labeled bug @5.1{bug}; unlabeled bug @5.2{}; labeled bug @5.3{bug}", 2, "open: bug"},
	{"the same, `unlabeled` last: a launch is missing", "known", "", "labeled bug @5.1{bug}; labeled bug @5.3{bug}; unlabeled bug @5.2{}", 1, "open: bug"},
	{"set and taken off, the other way round", "known", "", "unlabeled bug @9{}; labeled bug @5{bug}", 0, "open"},
	{"`labeled` lost, a later edit shows the label", "known", "", "edited @30{bug} title=T2", 1, "open: bug “T2”"},
	{"`closed` and `unlabeled` lost, a later edit shows it", "known", "docs", "edited @30{} closed title=T2", 0, "done “T2”"},
	{"spent; an edit from before the write-back", "known", "", "labeled bug @5{bug}; spend bug; edited @7{bug} title=T2", 1, "open “T2”"},
	{"spent; the same delivery comes again by hand", "known", "", "labeled bug @5{bug}; spend bug; unlabeled bug @9{}; labeled bug @5{bug}", 1, "open"},
	{"spent before its own `labeled` came", "new", "", "opened @0.1{bug}; spend bug; labeled bug @0.2{bug}", 1, "open"},
	{"spent, written back, set again", "known", "", "labeled bug @5{bug}; spend bug; write; unlabeled bug @8{}; labeled bug @60{bug}", 2, "open: bug"},
	{"the same, the last two change places", "known", "", "labeled bug @5{bug}; spend bug; write; labeled bug @60{bug}; unlabeled bug @8{}", 2, "open: bug"},
	{"moved on the board; an edit says open", "known", "", "move doing; edited @30{} title=T2", 0, "doing “T2”"},
	{"closed on the board, moved on, then the echo", "known", "", "move done; write; move doing; closed @8{} closed", 0, "doing"},
	{"a bot sets two labels in one call", "known", "", "hubot: labeled triage @5.1{bug triage}; hubot: labeled bug @5.2{bug triage}", 0, "open: bug, triage"},
	{"a bot's delivery overtakes a person's", "known", "", "hubot: labeled triage @6{bug triage}; labeled bug @5{bug}", 1, "open: bug, triage"},
	{"the label is deleted from the repository: `unlabeled` without `label`", "known", "bug docs", "unlabeled @9{docs}", 0, "open: docs"},
	{"the label is renamed", "known", "docs", "edited @9{bug} title=T2 renamed=docs", 0, "open: bug “T2”"},
	{"pinned: the snapshot has neither labels nor state", "known", "bug", "pinned @9 bare", 0, "open: bug"},
	{"the repository is renamed", "known", "", "labeled bug @9{bug} name=o/new", 1, "open: bug"},
	{"the repository is deleted and made again; its issue 1 is opened", "known", "docs", "opened @9{bug} repository=2", 1, "open: docs; open: bug"},
	{"two labels in one call of a person", "known", "", "labeled docs @5.1{bug docs}; labeled bug @5.2{bug docs}", 1, "open: bug, docs"},
	{"two assignments of one second, the other way round", "known", "", "assigned hubot @5.2{} to=mona,hubot; assigned mona @5.1{} to=mona", 0, "open @hubot @mona"},

	// New issues that were changed by others than their author.
	{"a bot labels a new issue, and its delivery is the first", "new", "", "hubot: labeled triage @1{bug triage}; opened @0{bug}; labeled bug @0.1{bug}", 1, "open: bug, triage"},
	{"a bot closes a new issue, and its delivery is the first", "new", "", "hubot: closed @1{} closed; opened @0{}", 0, "done"},
}

func TestSequencesOfDeliveries(t *testing.T) {
	t.Parallel()
	for i := range sequences {
		q := &sequences[i]
		t.Run(q.what, func(t *testing.T) {
			t.Parallel()
			b := &issues{cards: make(map[string]*tracker.Card)}
			if q.age == "known" {
				d := q.delivery("opened @-9000{" + q.labels + "}")
				d.d.Issue.CreatedAt = d.d.Issue.UpdatedAt
				b.handle(t, d)
				b.events, b.launches = nil, 0
			}
			for step := range strings.SplitSeq(q.steps, "; ") {
				switch word, arg, _ := strings.Cut(step, " "); word {
				case "spend":
					b.cards[b.order[0]].RemoveLabels([]string{arg})
				case "move":
					b.cards[b.order[0]].ColumnID = arg
				case "write":
					card := b.cards[b.order[0]]
					for _, w := range Unsent(mapping, card) {
						_, _, err := Sending(mapping, w, "row", now)(card, now)
						require.NoError(t, err)
					}
				default:
					b.handle(t, q.delivery(step))
				}
			}
			var cards []string
			for _, id := range b.order {
				cards = append(cards, brief(b.cards[id]))
			}
			require.Equal(t, q.cards, strings.Join(cards, "; "))
			require.Equal(t, q.launches, b.launches, "%v", b.events)

			t.Log("all deliveries come again, in order")
			b.events = nil
			for step := range strings.SplitSeq(q.steps, "; ") {
				if strings.Contains(step, "@") {
					b.handle(t, q.delivery(step))
				}
			}
			require.Empty(t, b.events)
		})
	}
}

// issues has the cards of a sequence, and what happened to them.
type issues struct {
	cards    map[string]*tracker.Card
	order    []string
	events   []*tracker.BoardEvent
	launches int
}

// handle merges a delivery as the server does.
func (b *issues) handle(t *testing.T, d delivery) {
	t.Helper()
	id := d.d.CardID("acme")
	for range 2 {
		card := b.cards[id]
		next, event, err := Merge(mapping, d.id, d.d)(card.Clone(), now)
		require.NoError(t, err)
		if next != nil {
			require.NoError(t, next.Validate())
			if b.cards[id] = next; card == nil {
				b.order = append(b.order, id)
			}
		}
		if event == nil {
			return
		}
		event.After = next.Snapshot()
		b.events = append(b.events, event)
		bug := func(s *tracker.Snapshot) bool { return s != nil && s.ColumnID == "open" && s.HasLabel("bug") }
		if event.Actor.Kind != tracker.ActorBot && bug(event.After) && !bug(event.Before) {
			b.launches++
		}
		if event.Kind != tracker.KindCreated || d.d.Change("").ByAuthor() {
			return
		}
	}
}

// brief describes a card, as in `open: bug, docs @mona “title”`.
func brief(c *tracker.Card) string {
	s := c.ColumnID
	if len(c.Labels) > 0 {
		s += ": " + strings.Join(slices.Sorted(slices.Values(c.Labels)), ", ")
	}
	if len(c.Assignees) > 0 {
		s += " @" + strings.Join(slices.Sorted(slices.Values(c.Assignees)), " @")
	}
	if c.Title != "T1" {
		s += " “" + c.Title + "”"
	}
	return s
}

var people = map[string]User{
	"mona": {ID: 1, Login: "mona", Type: "User"}, "hubot": {ID: 2, Login: "hubot", Type: "Bot"},
}

func (q *sequence) delivery(step string) delivery {
	who, what, ok := strings.Cut(step, ": ")
	if !ok {
		who, what = "mona", step
	}
	issue := &Issue{Number: 1, Title: "T1", State: stateOpen, User: people["mona"], Labels: boundedList[Label]{}, CreatedAt: now}
	d := delivery{d: &IssueDelivery{Issue: issue, Sender: people[who], Repository: &Repository{ID: 1, FullName: "o/r", HTMLURL: "https://github.com/o/r"}}}
	head, labels, _ := strings.Cut(what, "{")
	labels, flags, _ := strings.Cut(labels, "}")
	words := strings.Fields(head + " " + flags)
	d.d.Action = words[0]
	renamed := ""
	for _, w := range words[1:] {
		key, value, _ := strings.Cut(w, "=")
		switch {
		case w[0] == '@':
			second, _ := strconv.ParseFloat(w[1:], 64)
			at := now.Add(time.Duration(second * float64(time.Second)))
			issue.UpdatedAt, d.id = at.Truncate(time.Second), v1(at)
		case w == stateClosed:
			issue.State = w
		case w == "bare":
			issue.State, issue.Labels = "", nil
		case key == "title":
			issue.Title, d.d.Changes.Title = value, &OldText{"T1"}
		case key == "repository":
			d.d.Repository.ID = 2
		case key == "renamed":
			renamed = value
		case key == "to":
			for login := range strings.SplitSeq(value, ",") {
				issue.Assignees = append(issue.Assignees, people[login])
			}
		case key == "name":
			d.d.Repository.FullName = value
		case d.d.Action == actionAssigned:
			u := people[w]
			d.d.Assignee = &u
		default:
			d.d.Label = &Label{labelID(w), w}
		}
	}
	for l := range strings.FieldsSeq(labels) {
		id := labelID(l)
		if renamed != "" {
			id = labelID(renamed)
		}
		issue.Labels = append(issue.Labels, Label{id, l})
	}
	if q.age != "new" && d.d.Repository.ID == 1 {
		issue.CreatedAt = now.AddDate(-1, 0, 0)
	}
	return d
}

func labelID(name string) int64 { return int64(name[0])*256 + int64(len(name)) }
