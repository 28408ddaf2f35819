package config

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// checkScheduleWorks rejects a schedule that would fail each time, which its author would learn only days later.
func (r *References) checkScheduleWorks(s *trigger.Subscription) (found []tracker.FieldError) {
	if !s.Type().Scheduled() || s.Disabled {
		return nil
	}
	if s.ScheduledOnce() && s.Do != nil && s.Do.Create != nil && hasEmptyTitle(s) {
		const want = "is always empty, because a schedule without on.board has no card and no person: write a text, or use event.at"
		found = append(found, tracker.FieldError{Field: "do.create.title", Want: want})
	}
	bot := r.Bots[tracker.NameOf(s.BotID)]
	if bot == nil || !s.Launches() {
		return found
	}
	for _, name := range neededArgs(&bot.BotSpec) {
		if _, given := s.Args[name]; !given {
			found = append(found, tracker.FieldError{Field: match.FieldPath("args", name), Want: "is required, because the request of the bot " + bot.Name() + " reads it"})
		}
	}
	return found
}

// hasEmptyTitle reports whether the title of a schedule's new card has only fields that a schedule leaves empty.
func hasEmptyTitle(s *trigger.Subscription) bool {
	title := s.Do.Create.Title
	sources := exprtext.All(title)
	readsTime := func(source string) bool { return exprtext.ReadsAny(source, "event.at") }
	if len(sources) == 0 || slices.ContainsFunc(sources, readsTime) {
		return false
	}
	titleOnly := &trigger.Subscription{ID: s.ID, ByMember: s.ByMember}
	titleOnly.Do = &trigger.CardAction{Create: &trigger.NewCard{Title: title}}
	action, err := match.Stored(titleOnly).Action(titleOnly.Do, new(trigger.ScheduleEvent(s, s.UpdatedAt)), nil, nil)
	return err == nil && action.Create.Title == ""
}

// neededArgs returns the names of the args that a bot's URL or body reads in expressions that have no condition.
func neededArgs(bot *trigger.BotSpec) (names []string) {
	isCondition := func(t exprtext.Token) bool {
		return slices.Contains([]string{"?", "&&", "||", "has", "exists", "all", "filter", "map"}, t.Text)
	}
	for _, source := range slices.Concat(placeholder.InURL(bot.URL), bodyExpressions(bot)) {
		if slices.ContainsFunc(exprtext.Scan(source), isCondition) {
			continue
		}
		for _, use := range exprtext.UsesOf(source, "args") {
			if name, isField := strings.CutPrefix(string(use.Path), "args."); isField {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// bodyExpressions returns the expressions in the strings of a bot's body.
func bodyExpressions(bot *trigger.BotSpec) (sources []string) {
	tokens := json.NewDecoder(strings.NewReader(string(bot.Body)))
	for {
		token, err := tokens.Token()
		if err != nil {
			return sources
		}
		if text, ok := token.(string); ok {
			sources = append(sources, exprtext.All(text)...)
		}
	}
}
