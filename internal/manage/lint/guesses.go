package lint

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// This file warns of rules that are written as in other products, and mean something else here.

// foreignPlaceholder matches a variable in Jira's notation, such as {{issue.key}}.
var foreignPlaceholder = lazyregexp.MustCompile(`\{\{ *(card|issue|event|actor)\.[\w.]{1,60} *\}\}`)

func warnOfPlaceholder(w *warnings, s *trigger.Subscription, field, text string) {
	if found := foreignPlaceholder.FindString(text); found != "" {
		w.addFor(s, field, "text in double braces stays as it is: insert a value from the menu instead", "%s stays as it is: write a variable like ${card.title}", found)
	}
}

// warnOfPlaceholders warns of an action's texts that seem to stand for a value, and are taken literally.
func warnOfPlaceholders(w *warnings, s *trigger.Subscription) {
	for path, action := range s.Actions() {
		for field, text := range action.Texts() {
			warnOfPlaceholder(w, s, path+"."+field, *text)
			name, _, _ := strings.Cut(field, "[")
			if wholeLists[name] == "card.assignees" && strings.EqualFold(tracker.ParsePerson(*text), "me") {
				w.addFor(s, path+"."+field, `"me" is taken as a person's name`, `"me" is taken as a login: for whoever fires the trigger, write "${actor.login}"`)
				w.offer("Use whoever did it", setText(path+"."+field, "${actor.login}"))
			}
		}
	}
}

// isLocal reports whether a board is named, and has no tracker.
func (r *Tenant) isLocal(boardID string) bool {
	trackers, known := r.TrackersOf(boardID)
	return boardID != "" && known && len(trackers) == 0
}

// warnOfTexts warns of expressions that fail for short texts, and of mentions that notify nobody.
func (r *Tenant) warnOfTexts(w *warnings, s *trigger.Subscription) {
	for field, source := range s.Expressions() {
		if !strings.Contains(source, "substring") && !strings.Contains(source, "assignees") {
			continue // a scan of each expression would slow every apply
		}
		tokens := exprtext.Scan(source)
		reads := tokens.Reads()
		for _, use := range reads.Uses {
			cuts := use.Call == "substring" && len(use.Arguments) == 3 && use.Arguments[2].Kind == exprtext.Number
			anyLength := use.Path.Within("card.title", "card.body", "event.comment", "event.command", "run.text", "run.detail")
			if cuts && anyLength && !slices.Contains(reads.Functions, "size") {
				w.addFor(s, field, "fails for a text with fewer than "+use.Arguments[2].Text+" characters",
					"substring fails if %s has fewer than %s characters. Write size(%[1]s) > %[2]s ? %[1]s.substring(%[3]s) : %[1]s",
					use.Path, use.Arguments[2].Text, use.Arguments)
			}
		}
		insertsAt := slices.ContainsFunc(tokens, func(t exprtext.Token) bool { return t.Kind == exprtext.String && strings.HasSuffix(t.Value(), "@") })
		if insertsAt && reads.Any("card.assignees") && strings.HasSuffix(field, ".comment") && !r.isLocal(s.On.BoardID) {
			w.addFor(s, field, "an @ inside a value mentions nobody: put the @ before the assignees",
				"an @ inside ${…} mentions nobody on a tracker. To mention each assignee, write @${card.assignees}")
		}
	}
}

// warnOfRemovals warns of conditions that seem to name what was removed, but require that the card still has it.
func (r *Tenant) warnOfRemovals(w *warnings, s *trigger.Subscription) {
	if len(s.On.Kinds) != 1 || s.When != "" || s.Timed() {
		return
	}
	if s.On.Kinds[0] == tracker.KindUnlabeled && len(s.If.LabelsNone) > 0 { // it names the removed label
		return
	}
	named := map[tracker.Kind][]string{
		tracker.KindUnlabeled:  slices.Concat(s.If.LabelsAll, s.If.LabelsAny),
		tracker.KindUnassigned: s.If.Assignees,
	}[s.On.Kinds[0]]
	if len(named) > 0 {
		const plain = "any removal fires the trigger, and the conditions test what the card has afterwards"
		w.addFor(s, "on.kinds", plain, "%s fires for any removal, and the conditions test what the card has afterwards. "+
			"To name what was removed, use only when: (%q in event.removed)", s.On.Kinds[0], named[0])
		w.offer("Fire when "+anyOf(r.shown(s).Changed(s.On.Kinds[0], named))+" is removed", func(s *trigger.SubscriptionSpec) {
			if s.On.Kinds[0] == tracker.KindUnassigned {
				s.If.Assignees = nil
				addTerm(s, phrasebook.Term{ID: phrasebook.Unassigned, Values: tracker.ParsePeople(named)})
				return
			}
			s.If = trigger.Conditions{Columns: s.If.Columns, Assignees: s.If.Assignees}
			s.Consume = nil
			addTerm(s, phrasebook.Term{ID: phrasebook.RemovedLabel, Values: named})
		})
	}
}

func (r *Tenant) notifiesSlack(s *trigger.Subscription) bool {
	bot := r.Bots[tracker.NameOf(s.BotID)]
	return bot != nil && bot.KindOf() == trigger.BotSlack
}

// warnOfSlackArgs warns of a message under another name than text.
func (r *Tenant) warnOfSlackArgs(w *warnings, s *trigger.Subscription) {
	if !r.notifiesSlack(s) || len(s.Args) == 0 {
		return
	}
	text, ok := s.Args["text"]
	if !ok {
		name := slices.Min(slices.Collect(maps.Keys(s.Args)))
		w.addFor(s, match.FieldPath("args", name), "is not sent to Slack, which only gets the message", "is not sent to Slack: the message is args.text")
	}
	warnOfPlaceholder(w, s, "args.text", text)
}

// warnOfRepetition warns of a schedule over cards whose result is the same for each card. Its board was probably
// meant as the place for one result.
func (r *Tenant) warnOfRepetition(w *warnings, s *trigger.Subscription) {
	if s.Type() != ruletype.Sweep || s.EditsCard() {
		return
	}
	for _, use := range variableUses(s, "card", "event.card") {
		if use.field != "when" {
			return
		}
	}
	const repeats = "a schedule with a board fires for each matching card, and would "
	switch {
	case s.Do != nil && s.Do.Create != nil:
		w.addFor(s, "on.board", repeats+"create the same card for each", repeats+"create the same card for each. For one card, name the board only in do.create.board")
	case r.notifiesSlack(s) && s.Args["text"] != "":
		w.addFor(s, "on.board", repeats+"send the same message for each. Insert the card's link into the message, or send a digest",
			repeats+"send the same message for each. Add ${card.url} to the message, send a digest, or remove the board")
	}
}

func isDate(text string) bool {
	_, err := time.Parse(time.DateOnly, text)
	return err == nil
}
