package ops

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/naming"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/text/slackmarkup"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// sampleTextMax limits a result, in bytes.
const sampleTextMax = 500

// Sample has the results of a trigger's expressions for one card.
type Sample struct {
	Card    string         `json:"card,omitempty" doc:"absent if the event has no card"`
	Results []SampleResult `json:"results"`
}

// SampleResult is the result of one field that has expressions.
type SampleResult struct {
	Field string `json:"field" doc:"such as when, args.text or do.assign"`
	Text  string `json:"text" doc:"the beginning of the result. A list's entries are joined with commas"`
	Error string `json:"error,omitempty"`
}

// Sample evaluates a valid subscription's expressions for the nearest card of its dry run, or else for a card of its
// board. If no stored event fits, actor causes an example. It returns nil if there is nothing to evaluate them on.
func (x *Explainer) Sample(ctx context.Context, s *trigger.Subscription, dry *DryRun, actor tracker.Actor) (*Sample, error) {
	m := match.Stored(s)
	event, err := x.sampleEvent(ctx, s, dry)
	var card *tracker.Card
	if err == nil {
		card, err = x.sampleCard(ctx, m, dry, event)
	}
	if ignoreNotFound(err) != nil {
		return nil, fmt.Errorf("sample of trigger %q of %s: %w", s.ID, s.TenantID, err)
	}
	needsNothing := s.Type() == ruletype.Schedule
	if err != nil || (event == nil && card == nil && !needsNothing) {
		return nil, nil //nolint:nilerr // the card was deleted
	}
	if event == nil {
		event = x.imaginedEvent(s, card, actor)
	}
	if x.PagesURL != nil {
		event.PagesURL = x.PagesURL()
	}
	event.Names = naming.WithTriggers(ctx, declared.NewNames(ctx, x.store.Boards(), x.store, s.TenantID), x.store, s.TenantID)
	out := &Sample{Results: []SampleResult{}}
	if card != nil {
		out.Card = card.Name()
		event.Body = cmp.Or(event.Body, card.BodyForEvent())
		event.Files = cmp.Or(event.Files, card.Files)
		if event.CurrentBoard, err = x.store.Boards().Get(ctx, s.TenantID, card.BoardID); ignoreNotFound(err) != nil {
			return nil, fmt.Errorf("sample of trigger %q of %s: %w", s.ID, s.TenantID, err)
		}
	}
	out.addWhen(m, event)
	launch := &match.Launch{Event: event, Card: card}
	if s.Digest && dry.Matching != nil {
		launch.Digest.Total = dry.Matching.Total
	}
	bot, err := x.store.Bots().Get(ctx, s.TenantID, s.BotID)
	if ignoreNotFound(err) != nil {
		return nil, fmt.Errorf("sample of trigger %q of %s: %w", s.ID, s.TenantID, err)
	}
	forSlack := err == nil && bot.KindOf() == trigger.BotSlack
	out.addArgs(m, launch, forSlack)
	out.addActions(m, event, card)
	return out, nil
}

// sampleEvent returns the first event of the dry run that fires the subscription, or misses only conditions on the
// card. It returns nil if there is none.
func (x *Explainer) sampleEvent(ctx context.Context, s *trigger.Subscription, dry *DryRun) (*trigger.Event, error) {
	i := slices.IndexFunc(dry.Verdicts, func(v DryRunVerdict) bool {
		return !slices.ContainsFunc(v.Unmet(), func(c match.Condition) bool { return !c.OfCard() })
	})
	if i < 0 {
		return nil, nil
	}
	seq := dry.Verdicts[i].EventSeq
	events, err := x.store.EventList(ctx, s.TenantID, seq-1, seq)
	if err != nil || len(events) == 0 {
		return nil, err
	}
	return &events[0], x.normalize(ctx, s.TenantID, events)
}

// sampleCard returns the event's card, or without an event another one. It returns nil if there is none.
func (x *Explainer) sampleCard(ctx context.Context, m *match.Matcher, dry *DryRun, event *trigger.Event) (*tracker.Card, error) {
	s := m.Subscription()
	switch {
	case event != nil && event.CardID != "":
		return tracker.CardGet(ctx, x.store, s.TenantID, event.CardID)
	case dry.Matching != nil && len(dry.Matching.Cards) > 0:
		return tracker.CardGet(ctx, x.store, s.TenantID, dry.Matching.Cards[0].ID)
	case event != nil, !m.AboutCards() && !s.Sweeps():
		return nil, nil
	}
	page, err := x.store.CardList(ctx, tracker.CardListParams{TenantID: s.TenantID, BoardID: s.On.BoardID, Limit: 1})
	if err != nil || len(page.Cards) == 0 {
		return nil, err
	}
	return tracker.CardGet(ctx, x.store, s.TenantID, page.Cards[0].ID)
}

// imaginedEvent returns an event of the subscription's kind, now or at its next scheduled time. card may be nil.
func (x *Explainer) imaginedEvent(s *trigger.Subscription, card *tracker.Card, actor tracker.Actor) *trigger.Event {
	e := &trigger.Event{TenantID: s.TenantID, Source: trigger.SourceBoard}
	e.Kind = cmp.Or(match.KindsOf(s)...)
	e.At = x.store.Now()
	e.FromColumn = s.On.From
	e.ToColumn = s.On.To
	if next := s.On.Next(e.At, 1); len(next) > 0 {
		e.At = next[0]
	} else if !s.Timed() {
		e.Actor = actor
	}
	if e.Kind == tracker.KindCommented {
		e.Comment = &tracker.CommentText{Text: "(the comment)"}
	}
	if s.Type() == ruletype.Command {
		e.Comment.Text = "/" + s.On.Command + " (its text)"
	}
	if card != nil {
		e.CardID = card.ID
		e.Card = card.Name()
		e.BoardID = card.BoardID
		e.After = card.Snapshot()
	}
	return e
}

func (s *Sample) add(field, text string, err error) {
	result := SampleResult{Field: field, Text: tracker.Clip(text, sampleTextMax)}
	if err != nil {
		result = SampleResult{Field: field, Error: tracker.Clip(err.Error(), sampleTextMax)}
	}
	s.Results = append(s.Results, result)
}

func (s *Sample) addWhen(m *match.Matcher, e *trigger.Event) {
	alone := *m.Subscription()
	if alone.When == "" {
		return
	}
	alone.If = trigger.Conditions{}
	if alone.Type().ToIsState() {
		alone.On.To = ""
	}
	when := match.Stored(&alone)
	if board := e.CurrentBoard; board != nil && when.ReadsFinished() {
		when = when.WithBoards(map[string]*tracker.Board{board.ID: board})
	}
	holds, err := when.HoldsFor(e, cmp.Or(e.After, &tracker.Snapshot{}))
	s.add("when", strconv.FormatBool(holds), err)
}

func (s *Sample) addArgs(m *match.Matcher, l *match.Launch, forSlack bool) {
	written := m.Subscription().Args
	args, err := m.ArgsFor(l)
	if err == nil && forSlack {
		var message string
		message, err = m.SlackText(l)
		args["text"] = slackmarkup.Unescape(message)
	}
	for _, name := range slices.Sorted(maps.Keys(written)) {
		if match.HasExpression(written[name]) {
			s.add("args."+name, args[name], err)
		}
	}
}

func (s *Sample) addActions(m *match.Matcher, e *trigger.Event, card *tracker.Card) {
	for path, action := range m.Subscription().Actions() {
		var run *trigger.RunFacts
		if path != "do" {
			run = &trigger.RunFacts{Text: "(the run's result)", URL: "(the run's link)"}
		}
		done, err := m.Action(action, e, card, run)
		results := textsByField(action)
		if err == nil {
			results = textsByField(wording.Named(done, display.On(e.Names, e.BoardID)))
		}
		written := textsByField(action)
		for _, field := range slices.Sorted(maps.Keys(written)) {
			if slices.ContainsFunc(written[field], match.HasExpression) {
				s.add(path+"."+field, strings.Join(results[field], ", "), err)
			}
		}
	}
}

// textsByField returns the texts of an action, with the entries of a list under one name.
func textsByField(a *trigger.CardAction) map[string][]string {
	texts := make(map[string][]string)
	for path, text := range a.Texts() {
		field, _, _ := strings.Cut(path, "[")
		texts[field] = append(texts[field], *text)
	}
	return texts
}
