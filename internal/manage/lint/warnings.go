package lint

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// warningsMax limits the warnings of one subscription.
const warningsMax = 10

type warnings struct {
	list    []match.Warning
	repairs []Repair
	// added says that the list has taken the latest warning.
	added bool
}

func (w *warnings) add(field, format string, args ...any) {
	next := match.Warning{Field: field, Message: fmt.Sprintf(format, args...)}
	if w.added = len(w.list) < warningsMax && !slices.Contains(w.list, next); w.added {
		w.list = append(w.list, next)
	}
}

// Warnings returns the first warningsMax warnings of a valid subscription.
func (r *Tenant) Warnings(s *trigger.Subscription) []match.Warning { return r.check(s).list }

func (r *Tenant) check(s *trigger.Subscription) warnings {
	if s.Feed { // it has no conditions, and sees no issue
		return warnings{}
	}
	w := warnings{list: r.VanishedLabels(s)}
	unwanted := tracker.InFold(s.If.LabelsNone)
	if i := slices.IndexFunc(s.If.LabelsAll, unwanted); i >= 0 {
		w.add("if.labels_none", "never holds: if.labels_all requires the label %s", r.label(s, s.If.LabelsAll[i]))
	}
	if len(s.If.LabelsAny) > 0 && !slices.ContainsFunc(s.If.LabelsAny, func(l string) bool { return !unwanted(l) }) {
		w.add("if.labels_none", "never holds: it excludes every label of if.labels_any")
	}
	for _, label := range slices.Concat(s.If.LabelsAll, s.If.LabelsAny, s.If.LabelsNone) {
		if strings.ContainsAny(strings.TrimSpace(label), "\u00a0\u200b\u202f\ufeff") {
			w.add("if", "the label %q has a no-break or zero-width space, so it differs from the label as people type it", label)
		}
	}
	switch {
	case s.On.From != "" && s.On.From == s.On.To:
		w.add("on.to", "never holds: it is the same column as on.from")
	case s.On.To != "" && len(s.If.Columns) > 0 && !slices.Contains(s.If.Columns, s.On.To):
		w.add("if.columns", "never holds: after the move the card is in the column of on.to")
	case slices.Equal(s.If.Columns, []string{s.On.From}):
		w.add("if.columns", "never holds: after the move the card has left the column of on.from")
	}
	if s.On.BoardID != "" && s.Do != nil && !s.EditsCard() && slices.ContainsFunc(s.On.Kinds, trigger.IsCustomKind) {
		w.add("on.board", "a custom event without a card is on no board, and does not fire this trigger: to choose the new card's board, use do.create.board")
	}
	if slices.Equal(s.On.Kinds, []tracker.Kind{trigger.KindBotPaused}) && (s.On.BoardID != "" || match.Stored(s).AboutCards()) {
		w.add("on.kinds", "never fires: %s has no card, so the trigger can't have on.board or a condition on a card", trigger.KindBotPaused)
	}
	if text := cron.DaysWarning(s.On.Schedule); text != "" {
		w.add("on.schedule", "%s", text)
	}
	warnOfAdaptedExpressions(&w, s)
	warnOfKinds(&w, s)
	warnOfWildcards(&w, s)
	warnOfLabelPatterns(&w, s)
	r.warnOfAddedLabels(&w, s)
	warnOfTimes(&w, s)
	warnOfDues(&w, s)
	r.warnOfLabelTexts(&w, s)
	warnOfRecurringLinks(&w, s)
	r.warnOfTexts(&w, s)
	warnOfJoinedMentions(&w, s)
	warnOfPlaceholders(&w, s)
	r.warnOfRemovals(&w, s)
	r.warnOfSlackArgs(&w, s)
	r.warnOfRepetition(&w, s)
	r.warnOfHooks(&w, s)
	r.warnOfRepositories(&w, s)
	r.warnOfPulls(&w, s)
	warnOfGlobs(&w, s)
	warnOfBranches(&w, s)
	r.warnOfLinksOnly(&w, s)
	r.warnOfPayload(&w, s)
	r.warnOfPeople(&w, s)
	r.warnOfUnlisted(&w, s)
	r.warnOfUnlistedLiterals(&w, s)
	r.warnOfSeveralAssignees(&w, s)
	r.warnOfWhen(&w, s)
	r.warnOfLoops(&w, s)
	r.warnOfIdle(&w, s)
	r.warnOfTrackers(&w, s)
	r.warnOfLocalCards(&w, s)
	r.warnOfUnkeyedCards(&w, s)
	r.warnOfVariables(&w, s)
	r.warnOfRivals(&w, s)
	r.warnOfColumnRivals(&w, s)
	r.warnOfFinished(&w, s)
	r.warnOfMissingBlockers(&w, s)
	return w
}

// BotActor begins an entry of on.actors that is a bot.
const BotActor = "bot:"

// loginForm matches logins on GitHub, including those of Apps.
var loginForm = lazyregexp.MustCompile(`^[\w-]+(\[bot\])?$`)

func (r *Tenant) warnOfPeople(w *warnings, s *trigger.Subscription) {
	hasLogins := func() bool { return !r.hasDisplayNames(s) && !r.seesDeclaredBoard(s) }
	for i, who := range s.If.Assignees {
		if !loginForm.MatchString(tracker.ParsePerson(who)) && hasLogins() {
			w.add(fmt.Sprintf("if.assignees[%d]", i), "%q is not a login, so it never matches an issue on GitHub: give each person's login, such as octocat", who)
		}
	}
	for i, who := range s.On.Actors {
		switch field := fmt.Sprintf("on.actors[%d]", i); {
		case r.Bots[who] != nil:
			w.add(field, "%q matches only a person with this name: for the bot, write %s%s", who, BotActor, who)
			w.offer("Name the bot "+who, func(s *trigger.SubscriptionSpec) { s.On.Actors[i] = BotActor + who })
		case strings.ContainsAny(who, " ,;/*") && !strings.HasPrefix(who, "token:") && hasLogins():
			w.add(field, "%q is not a login or an email address, so it matches only an API token with this name: teams, patterns and full names are not supported", who)
		}
	}
	only := func(is func(tracker.Kind) bool) bool {
		return len(s.On.Kinds) > 0 && !slices.ContainsFunc(s.On.Kinds, func(k tracker.Kind) bool { return !is(k) })
	}
	if only(trigger.IsEffectEvent) && len(s.On.Actors) > 0 && !tracker.ContainsFold(s.On.Actors, "effects") {
		w.add("on.actors", `never holds: triggerd itself causes these events. To select a bot, use when: event.effect.bot == "NAME"`)
	}
	namesBot := slices.ContainsFunc(s.On.Actors, func(who string) bool { return tracker.NameOf(who) != who })
	if only(func(k tracker.Kind) bool { return k == tracker.KindPromoted }) && !namesBot {
		w.add("on.actors", "must name a bot, such as %sNAME: only bots cause %s", BotActor, tracker.KindPromoted)
	}
}

// ColumnFields are the fields of `when` that have ids of columns.
var ColumnFields = []string{"card.column", "event.before.column", "event.from", "event.to"}

// checkedFields are the fields of `when` whose literals are checked.
var checkedFields = slices.Concat(ColumnFields, []string{"card.board", "event.before.board", "card.labels", "card.due", "event.kind", "event.effect.bot", "actor.kind", "actor.id"})

func (r *Tenant) warnOfWhen(w *warnings, s *trigger.Subscription) {
	// fixed has the values that fields have whenever the subscription fires.
	fixed := map[string]string{"card.board": tracker.NameOf(s.On.BoardID), "card.column": s.On.To, "event.to": s.On.To, "event.from": s.On.From}
	kinds := match.KindsOf(s)
	for _, l := range match.Literals(s.When, checkedFields) {
		why := ""
		switch {
		case l.Value == "":
			continue // the field is not set
		case slices.Contains(ColumnFields, l.Field) && !r.hasColumn(s, l.Value):
			why = "there is no column with this id"
		case strings.HasSuffix(l.Field, ".board") && r.Boards[l.Value] == nil:
			why = "there is no board with this name"
		case l.Field == "event.effect.bot" && r.Bots[l.Value] == nil:
			why = "there is no bot with this name"
		case l.Field == "event.kind" && !slices.Contains(kinds, tracker.Kind(l.Value)):
			why = fmt.Sprintf("the trigger only receives events of the kinds %v", kinds)
		case l.Field == "actor.kind" && !slices.Contains([]tracker.ActorKind{tracker.ActorHuman, tracker.ActorBot, tracker.ActorSystem}, tracker.ActorKind(l.Value)):
			why = "it is human, bot or system"
		case l.Field == "actor.id" && strings.HasPrefix(l.Value, BotActor):
			why = "a bot's id is its name, without " + BotActor
		case l.Field == "card.due" && !isDate(l.Value):
			why = "it is a date such as 2027-03-31. In a schedule, today is " + exprtext.Today(s.On.Zone)
		case !l.Required:
		case l.Field == "card.labels" && tracker.ContainsFold(s.If.LabelsNone, l.Value):
			why = "if.labels_none excludes it"
		case l.Field == "card.column" && len(s.If.Columns) > 0 && !slices.Contains(s.If.Columns, l.Value):
			why = "if.columns excludes it"
		case !l.InList:
			if fixed[l.Field] = cmp.Or(fixed[l.Field], l.Value); fixed[l.Field] != l.Value {
				why = fmt.Sprintf("another condition requires %q", fixed[l.Field])
			}
		}
		if why != "" {
			w.addFor(s, "when", "tests for something that can never be true in this trigger",
				"%s never matches %q: %s", l.Field, tracker.Clip(l.Value, tracker.LabelMaxBytes), why)
		}
	}
}
