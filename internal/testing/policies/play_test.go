package policies

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// player plays one story, and records its requests.
type player struct {
	*stage
	requests      []moment
	title, author string
	issue         issue
	hasPull       bool
}

// play plays all stories at once, lets all timers run out, and judges the result.
func (s *stage) play() (histories []*history, faults []fault) {
	s.began = time.Now().Truncate(time.Second)
	var players []*player
	var playing sync.WaitGroup
	for i, steps := range s.stories {
		p := &player{stage: s, title: fmt.Sprintf("Crash %d.", i), author: steps[0].by}
		players = append(players, p)
		playing.Go(func() { p.playStory(steps) })
	}
	playing.Wait()
	histories = s.settle(players)
	for _, h := range histories {
		faults = append(faults, judge(s.policy, h)...)
	}
	if s.epilogue != nil {
		s.epilogue(s, players)
	} else if s.courier != nil { // in virtual time
		faults = append(faults, s.undoPolicy(players, histories)...)
	}
	return histories, faults
}

// settle waits for the time by which all must have ended, and returns what has happened.
func (s *stage) settle(players []*player) (histories []*history) {
	time.Sleep(2*(s.bounds.lag+s.bounds.work) + redelivery)
	for _, timer := range s.policy.timers {
		time.Sleep(timer.wait)
	}
	rows, err := s.Mem.EffectList(s.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 100_000})
	require.NoError(s.t, err)
	events := s.Events(s.t)
	for _, p := range players {
		histories = append(histories, p.collect(events, rows))
	}
	return histories
}

func (s *stage) exclusively(do func()) {
	s.busy <- struct{}{}
	defer func() { <-s.busy }()
	do()
}

func (p *player) playStory(steps story) {
	p.working <- struct{}{}
	defer func() { <-p.working }()
	for _, step := range steps {
		if step.after > 0 {
			<-p.working
			time.Sleep(step.after)
			p.working <- struct{}{}
		}
		p.do(step)
	}
}

func (p *player) do(s step) {
	if s.does == editsRule {
		p.exclusively(func() {
			p.edits++
			p.savePolicy()
		})
		return
	}
	pieces := slices.DeleteFunc(piecesOf(s.does), func(one piece) bool { return slices.Contains(p.site.lacks, one) })
	if p.site.swaps && isSwap(pieces) {
		pieces = []piece{{add: pieces[0].add + pieces[1].add, remove: pieces[0].remove + pieces[1].remove}}
	}
	first := len(p.requests)
	for n, one := range pieces {
		if n > 0 {
			time.Sleep(p.gap)
		}
		if p.courier == nil {
			p.request(s.by, one, 0)
			continue
		}
		p.exclusively(func() {
			p.courier.delay(delaysOf(s, n)...)
			p.request(s.by, one, transit+delaysOf(s, n)[0])
			p.courier.delay(p.echo)
		})
	}
	for i := first; i < len(p.requests)-1; i++ {
		continues := len(p.requests[i+1].changed()) > 0
		p.requests[i].midEdit = continues && p.tracker != local // there, each request is a whole edit
	}
}

func isSwap(pieces []piece) bool {
	if len(pieces) != 2 {
		return false
	}
	a, b := pieces[0], pieces[1]
	return (a.isLabeling() && b.isLabeling()) || (a.isAssignment() && b.isAssignment())
}

// read returns the issue as a person sees it.
func (p *player) read() facts {
	if p.issue == nil {
		return facts{}
	}
	return p.issue.read().taking(facts{pull: p.hasPull}, []string{pull})
}

func (p *player) request(by string, one piece, delay time.Duration) {
	m := moment{by: by, byAuthor: by == p.author, verb: one.verb, before: p.read()}
	if m.before.unchangedBy(one) {
		return
	}
	m.at = time.Since(p.began)
	if p.feed == webhooks && p.courier != nil {
		m.delivered = m.at + delay
	}
	m.after = m.before.with(one)
	if p.tracker == linear && one.isAssignment() { // an issue has one assignee
		m.after = m.after.taking(facts{one.add: true}, []string{"@mona", "@writer"})
	}
	number := len(p.requests)
	switch one.verb {
	case comments:
		m.text = fmt.Sprintf("Note %d.", number)
	case asks:
		m.text = fmt.Sprintf("Question %d?", number)
	}
	if one.verb == opens {
		p.issue = p.site.open(by, p.title)
	} else {
		p.issue.change(by, one, cmp.Or(m.text, fmt.Sprint(p.title, number)))
	}
	p.hasPull = m.after[pull]
	p.requests = append(p.requests, m)
}

// collect returns the requests, with what triggerd has done.
func (p *player) collect(events []trigger.Event, rows []trigger.Effect) *history {
	h := &history{bounds: p.bounds, number: p.issue.number(), moments: slices.Clone(p.requests), launches: p.bots.launchesFor(p.title)}
	first := slices.IndexFunc(events, func(e trigger.Event) bool { return e.After != nil && strings.HasPrefix(e.After.Title, p.title) })
	require.GreaterOrEqual(p.t, first, 0, "%q has no card: %s", p.title, p.Logs)
	cardID := events[first].CardID
	byRow := map[string]firing{}
	for i := range rows {
		row := &rows[i]
		if row.CardID != cardID || row.Job() == trigger.JobProgress { // a status comment waits for its held launch
			continue
		}
		f := firing{trigger: tracker.NameOf(row.SubscriptionID), row: row.ID, at: p.timeOf(row.UpdatedAt)}
		f.held = row.State == trigger.StateHeld
		f.moveSkipped = row.Outcome == trigger.OutcomeMoveSkipped
		f.cause = cause{row.EventSeq, p.timeOf(row.Event.At), commentOf(&row.Event)}
		byRow[row.ID] = f
		if row.Job() == trigger.JobWriteBack && p.tracker == github {
			h.write = min(max(h.write, f.at-f.storedAt+time.Second), writeMax)
		}
		switch {
		case hasFired(row):
			h.firings = append(h.firings, f)
		case row.State == trigger.StateDone && row.Outcome == trigger.OutcomeNoLongerMatches:
			h.outdated = append(h.outdated, f)
		case row.Outcome == trigger.OutcomeLoopCut, row.State != trigger.StateDone && row.State != trigger.StateWaiting:
			h.broken = append(h.broken, fmt.Sprint(row.ID, " ", row.State, " ", row.Outcome, row.Reason, row.Errors))
		}
	}
	for i := range events {
		if e := &events[i]; e.CardID == cardID && e.Source == trigger.SourceBoard {
			p.collectEvent(h, e, byRow)
		}
	}
	slices.SortStableFunc(h.moments, byTime)
	slices.SortFunc(h.firings, func(a, b firing) int { return cmp.Compare(a.at, b.at) })
	h.end = time.Since(p.began)
	h.issue = p.read()
	h.issueComments = p.issue.comments()
	h.issueReady = p.issue.isReady()
	h.cardReady = p.storedCard(cardID).ColumnID == "ready"
	h.card = p.cardFacts(cardID)
	h.cardComments = p.cardComments(cardID)
	return h
}

// timeOf converts a stored time. That was rounded down, and must not precede its request.
func (s *stage) timeOf(stored time.Time) time.Duration { return stored.Sub(s.began) + time.Millisecond }

func (p *player) collectEvent(h *history, e *trigger.Event, byRow map[string]firing) {
	m := moment{seq: e.Seq, at: p.timeOf(e.At), before: snapshotFacts(e.Before), after: snapshotFacts(e.After)}
	m.fromColumn = snapshotColumn(e.Before)
	m.toColumn = snapshotColumn(e.After)
	if e.Action != nil {
		m.action = true
		m.row = e.Action.Effect
		m.by = byRow[e.Action.Effect].trigger
		m.cause = byRow[e.Action.Effect].cause
		h.moments = append(h.moments, m)
		return
	}
	m.at -= time.Microsecond // before its actions
	m.by = "  " + string(e.Kind)
	m.text = commentOf(e)
	h.learned = append(h.learned, m)
	if i := slices.IndexFunc(h.moments, func(c moment) bool { return c.text != "" && c.text == m.text }); i >= 0 {
		h.moments[i].arrived = m.at + time.Microsecond
	}
}

func hasFired(row *trigger.Effect) bool {
	if row.State == trigger.StateHeld {
		return row.Reason == trigger.ReasonOutsider || row.Reason == trigger.ReasonOutsiderEdit
	}
	return slices.Contains([]trigger.Outcome{trigger.OutcomeApplied, trigger.OutcomeMoveSkipped, trigger.OutcomeUnchanged, trigger.OutcomeLaunched, trigger.OutcomeSucceeded}, row.Outcome)
}

func commentOf(e *trigger.Event) string {
	if e.Comment == nil {
		return ""
	}
	return e.Comment.Text
}

func snapshotFacts(s *tracker.Snapshot) facts {
	if s == nil {
		return facts{}
	}
	return factsOf(s.ColumnID, s.Labels, s.Assignees).taking(facts{pull: s.OpenPulls > 0}, []string{pull})
}

func snapshotColumn(s *tracker.Snapshot) string {
	if s == nil {
		return ""
	}
	return s.ColumnID
}

func (s *stage) storedCard(id string) *tracker.Card {
	card, err := tracker.CardGet(s.t.Context(), s.Mem, tenant, id)
	require.NoError(s.t, err)
	return card
}

func (s *stage) cardFacts(id string) facts { return snapshotFacts(s.storedCard(id).Snapshot()) }

func (s *stage) cardComments(id string) (texts []string) {
	stored, err := s.Mem.CardComments(s.t.Context(), tenant, id)
	require.NoError(s.t, err)
	for i := range stored {
		texts = append(texts, stored[i].Body)
	}
	return texts
}
