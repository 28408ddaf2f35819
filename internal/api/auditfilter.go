package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/internal/text/instant"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// auditFilter is a parsed AuditInput. Zero fields match every entry.
type auditFilter struct {
	person, object string
	since, until   time.Time
}

func newAuditFilter(in *AuditInput, now time.Time) (f auditFilter, err error) {
	f.person = strings.TrimSpace(in.Person)
	f.object = strings.ToLower(strings.TrimSpace(in.Object))
	if f.since, _, err = parsePeriod("query.since", in.Since, now); err != nil {
		return f, err
	}
	if _, f.until, err = parsePeriod("query.until", in.Until, now); err != nil {
		return f, err
	}
	if !f.until.IsZero() && f.until.Before(f.since) {
		return f, tracker.Fieldf("query.until", "must not be before the start of the period")
	}
	return f, nil
}

// parsePeriod returns the first and the last moment of a date. For a time or an age, they are the same.
func parsePeriod(field, text string, now time.Time) (first, last time.Time, err error) {
	text = strings.TrimSpace(text)
	switch strings.ToLower(text) {
	case "":
		return first, last, nil
	case "now":
		return now, now, nil
	case "today":
		text = now.UTC().Format(time.DateOnly)
	case "yesterday":
		text = now.UTC().Add(-duration.Day).Format(time.DateOnly)
	}
	if first, last, ok := instant.Parse(text, now.UTC()); ok {
		return first, last, nil
	}
	if age, err := duration.Parse(strings.TrimSuffix(text, "ago")); err == nil && age >= 0 {
		return now.Add(-age), now.Add(-age), nil
	}
	return first, last, tracker.Fieldf(field, "must be an age such as 7d, a date such as 2027-03-31, or a time such as 2027-03-31T09:00:00Z")
}

// matches does not check since, at which a scan ends.
func (f *auditFilter) matches(e *trigger.AuditEntry) bool {
	if !f.until.IsZero() && e.At.After(f.until) {
		return false
	}
	isPerson := strings.EqualFold(e.TokenName, f.person) || strings.EqualFold(e.TokenName, "cli:"+f.person)
	if f.person != "" && !isPerson {
		return false
	}
	return f.object == "" || slices.ContainsFunc(subjectsOf(e), f.isObject)
}

func (f *auditFilter) isObject(c trigger.Change) bool {
	names := []string{f.object}
	for _, kind := range []string{c.Kind, kindWord(c.Kind)} {
		if f.object == kind || f.object == kind+"s" {
			return true
		}
		if rest, ok := strings.CutPrefix(f.object, kind); ok && strings.IndexAny(rest, "/: ") == 0 {
			names = append(names, strings.TrimSpace(rest[1:]))
		}
	}
	return slices.Contains(names, strings.ToLower(c.ID)) || slices.Contains(names, strings.ToLower(changeName(c)))
}

// kindWord returns what the manual calls a kind of change.
func kindWord(kind string) string {
	if kind == "effect" {
		return "launch"
	}
	return wording.Kind(kind)
}

// changeName returns what people call the object of a change.
func changeName(c trigger.Change) string {
	state := []byte(cmp.Or(c.After, c.Before))
	var bulk Bulk
	if c.Kind == "bulk" && json.Unmarshal(state, &bulk) == nil {
		return bulkName(&bulk)
	}
	var object struct {
		Name string `json:"name"`
		Card string `json:"card"`
		Bot  string `json:"bot"`
	}
	_ = json.Unmarshal(state, &object) // a truncated entry has only the id
	return cmp.Or(c.Name, object.Name, object.Card, object.Bot, tracker.NameOf(c.ID))
}

// bulkName describes a bulk decision and its progress: "retry of 244 launches".
func bulkName(b *Bulk) string {
	action := string(b.Action)
	if b.Action == trigger.ActionReplay {
		action = "retry"
	}
	name := action + " of " + wording.Plural(b.Count, "launch")
	if b.Applied < b.Count {
		name += fmt.Sprintf(" (%d applied)", b.Applied)
	}
	return name
}
