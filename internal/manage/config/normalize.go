package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/manage/lint"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/rate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Normalize rewrites the durations, schedules, zones, people and GitHub addresses of a spec to
// the form that is stored, which released versions can read too. A value that has that form is
// not changed. spec is a pointer. It returns the errors that no later check finds.
func Normalize(spec any) []tracker.FieldError {
	switch s := spec.(type) {
	case *trigger.BotSpec:
		s.Method = strings.ToUpper(strings.TrimSpace(s.Method))
		if len(s.Answer.FurtherStatuses()) == 0 {
			s.Answer.Statuses = nil
		}
		if r, err := rate.Parse(s.Rate); err == nil { // botcheck.Check reports the error
			s.Rate = r.String()
		}
		s.DailyBudget.Currency = strings.ToUpper(strings.TrimSpace(s.DailyBudget.Currency))
		return faults(normalizeDuration("retry_for", &s.RetryFor, 0), normalizeDuration("silent_after", &s.SilentAfter, time.Minute), normalizeMaxDuration(s), normalizeWorkflow(s), normalizeMay(s))
	case *tracker.BoardSpec:
		s.OwnTitle = strings.Join(strings.Fields(s.OwnTitle), " ")
	case *trigger.HookSpec:
		return append(normalizeHook(s), checkTrackerHook(s)...)
	case *trigger.SubscriptionSpec:
		s.Title = strings.Join(strings.Fields(s.Title), " ")
		_ = normalizeDuration("for", &s.For, time.Minute) // seconds stay as they are, and match.Faults finds errors
		_ = normalizeDuration("idle", &s.Idle, time.Minute)
		s.On.Schedule = cron.Canonical(s.On.Schedule)
		if zone, err := cron.Zone(s.On.Zone); err == nil {
			s.On.Zone = zone.String()
		}
		s.On.Command = cmp.Or(tracker.CommandName(s.On.Command), s.On.Command)
		s.On.Actors = tracker.ParsePeople(s.On.Actors)
		s.If.Assignees = tracker.ParsePeople(s.If.Assignees)
		normalizeActions(s)
	}
	return nil
}

// storedDuration is the form of durations that every released version accepts.
var storedDuration = lazyregexp.MustCompile(`^[1-9][0-9]{0,2}[mhd]$`)

// normalizeDuration rewrites a duration as a number and one unit.
func normalizeDuration(field string, text *string, least time.Duration) error {
	if *text == "" || storedDuration.MatchString(*text) {
		return nil
	}
	d, err := duration.Parse(*text)
	switch {
	case err != nil:
		return tracker.Fieldf(field, "%s", err)
	case d < least || d > 999*duration.Day || d%time.Minute != 0:
		return tracker.Fieldf(field, "must be a whole number of minutes, from %dm to 999d", least/time.Minute)
	case d == 0:
		*text = "0"
	case d%duration.Day == 0:
		*text = fmt.Sprintf("%dd", d/duration.Day)
	case d%time.Hour == 0:
		*text = fmt.Sprintf("%dh", d/time.Hour)
	default:
		*text = fmt.Sprintf("%dm", d/time.Minute)
	}
	return nil
}

// normalizeMaxDuration allows seconds, unlike normalizeDuration.
func normalizeMaxDuration(s *trigger.BotSpec) error {
	if s.MaxDuration = strings.TrimSpace(s.MaxDuration); s.MaxDuration == "" {
		return nil
	}
	switch d, err := duration.Parse(s.MaxDuration); {
	case err != nil:
		return tracker.Fieldf("max_duration", "%s", err)
	case d < time.Second || d > 999*duration.Day:
		return tracker.Fieldf("max_duration", "must be from 1s to 999d; leave it out for no limit")
	}
	_ = normalizeDuration("max_duration", &s.MaxDuration, time.Minute) // seconds stay as they are
	return nil
}

// normalizeMay keeps an empty list of rights apart from a missing one, which means the default.
func normalizeMay(s *trigger.BotSpec) error {
	if s.May != nil && len(s.May) == 0 {
		s.May = []trigger.Right{trigger.RightNone}
	}
	if len(s.May) > 1 && slices.Contains(s.May, trigger.RightNone) {
		return tracker.Fieldf("may", "can't have none together with other rights")
	}
	return nil
}

// normalizeWorkflow rewrites the repository of a bot of the kind github.
func normalizeWorkflow(s *trigger.BotSpec) error {
	const field = "github.repository"
	if s.GitHub.Repository == "" {
		return nil
	}
	a, err := address.ParseAtRoot(s.GitHub.Repository)
	switch {
	case err != nil || !tracker.IsRepo(a.Repository()):
		return tracker.Fieldf(field, "must be OWNER/NAME, such as octo/hello, or the URL of a repository")
	case s.URL == "" && cmp.Or(a.Server, address.DotCom) != address.DotCom:
		return tracker.Fieldf(field, "is not on github.com: set url to the API of its server")
	}
	s.GitHub.Repository = a.Repository()
	return nil
}

// normalizeHook rewrites the project and the repositories. An address never changes the hook's
// server, which gets its token.
func normalizeHook(s *trigger.HookSpec) []tracker.FieldError {
	if !s.IsGitHub() {
		return normalizeOtherHook(s)
	}
	var errs []error
	if s.Project != "" {
		a, err := address.ParseAtRoot(s.Project)
		project := cmp.Or(a.Server, s.ServerURL()) + a.Project
		if err != nil || a.Project == "" {
			errs = append(errs, tracker.Fieldf("project", "must be the URL of a project, such as https://github.com/orgs/octo/projects/5"))
		} else if !strings.EqualFold(project, s.Project) {
			s.Project = project
		}
	}
	s.Repositories = slices.Clone(s.Repositories) // other copies of the spec share the list
	for i, text := range s.Repositories {
		a, err := address.ParseAtRoot(text)
		switch {
		case err != nil || a.Project != "" || a.Server == "" && a.Name == "": // checkHook rejects it
		case a.Server != "" && !s.IsOn(a.Server):
			errs = append(errs, tracker.Fieldf(fmt.Sprintf("repositories[%d]", i), "is not on the connection's server, which the field server sets"))
			fallthrough
		default:
			s.Repositories[i] = a.Repository()
		}
	}
	return faults(errs...)
}

// columnIDs replaces the names of columns in a hook, a subscription or a projection by their
// ids. It leaves unknown names to checkColumns.
func (r *References) columnIDs(v any) []tracker.FieldError {
	id := func(boardID, text string) string {
		if board := r.Board(boardID); board != nil {
			if c := formerColumn(board, text); c != nil {
				return c.ID
			}
			if c, err := board.FindColumn("", text); err == nil {
				return c.ID
			}
		}
		return text
	}
	switch v := v.(type) {
	case *trigger.Hook:
		v.Columns.Open = id(v.BoardID, v.Columns.Open)
		v.Columns.Closed = id(v.BoardID, v.Columns.Closed)
		v.Columns.NotPlanned = id(v.BoardID, v.Columns.NotPlanned)
	case *trigger.Subscription:
		v.On.From = id(v.On.BoardID, v.On.From)
		v.On.To = id(v.On.BoardID, v.On.To)
		v.ToColumn = id(v.On.BoardID, v.ToColumn)
		v.If.Columns = slices.Clone(v.If.Columns) // other copies of the spec share the list
		for i, text := range v.If.Columns {
			v.If.Columns[i] = id(v.On.BoardID, text)
		}
		v.When = r.normalizeWhen(v)
		eachActionColumn(v, func(_, boardID string, column *string) { *column = id(boardID, *column) })
	case *trigger.Projection:
		columns := make(map[string]string, len(v.Columns))
		for _, text := range slices.Sorted(maps.Keys(v.Columns)) {
			from := id(v.FromBoardID, text)
			if _, twice := columns[from]; twice {
				return faults(tracker.Fieldf("columns."+from, "is given twice"))
			}
			columns[from] = id(v.ToBoardID, v.Columns[text])
		}
		v.Columns = columns
	}
	return nil
}

// personFields are the fields of `when` that have logins.
var personFields = []string{"card.assignees", "event.before.assignees", "actor.id"}

// normalizeWhen returns a subscription's `when` with ids for the names of columns, and logins
// for mentions. Neither would ever be equal to its field.
func (r *References) normalizeWhen(s *trigger.Subscription) string {
	when := []rune(s.When)
	for _, l := range slices.Backward(match.Literals(s.When, slices.Concat(lint.ColumnFields, personFields))) {
		value := l.Value
		if slices.Contains(personFields, l.Field) {
			value = tracker.ParsePerson(value)
		} else if ids := r.columnsNamed(s, value); len(ids) == 1 {
			value = ids[0]
		}
		if l.Offset > 0 {
			when = slices.Replace(when, l.Offset, l.Offset+len([]rune(l.Value)), []rune(value)...)
		}
	}
	return string(when)
}

// columnsNamed returns the ids that a text names on the subscription's board, or on all boards
// if it has none. A text that is an id on one of them names nothing else.
func (r *References) columnsNamed(s *trigger.Subscription, text string) (ids []string) {
	boards := slices.DeleteFunc(slices.Collect(maps.Values(r.Boards)), func(b *tracker.Board) bool { return s.On.BoardID != "" && b.ID != s.On.BoardID })
	if slices.ContainsFunc(boards, func(b *tracker.Board) bool { return b.Column(text) != nil }) {
		return []string{text}
	}
	for _, b := range boards {
		if c, err := b.FindColumn("", text); err == nil && !slices.Contains(ids, c.ID) {
			ids = append(ids, c.ID)
		}
	}
	return ids
}
