package member

import (
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// LimitMax is the highest count of a limit.
const LimitMax = 1_000_000_000

// LimitWant says what a limit may be.
var LimitWant = fmt.Sprintf("must be a whole number from 0 to %d, or %s", LimitMax, trigger.Unlimited)

// LimitField is a field of trigger.MemberLimits, with its name in the API.
type LimitField struct {
	Name  string
	Limit *trigger.Limit
}

// LimitFields returns the fields of the limits.
func LimitFields(l *trigger.MemberLimits) []LimitField {
	return []LimitField{{"triggers", &l.Triggers}, {"bots", &l.Bots}, {"runs_per_month", &l.RunsPerMonth}}
}

// CheckLimits returns a *tracker.FieldError for the first invalid limit. path names the limits.
func CheckLimits(path string, l trigger.MemberLimits) error {
	for _, f := range LimitFields(&l) {
		count, limited := f.Limit.Count()
		valid := *f.Limit == "" || *f.Limit == trigger.Unlimited || (limited && count <= LimitMax)
		if !valid {
			return tracker.Fieldf(path, "%s %s", f.Name, LimitWant)
		}
	}
	return nil
}

// ParseLimits reads a flag's value, such as "triggers=50,bots=unlimited". "" and "{}" set no field. The error is a
// *tracker.FieldError.
func ParseLimits(flag, text string) (l trigger.MemberLimits, _ error) {
	if text = strings.TrimSpace(text); text == "" || text == "{}" {
		return l, nil
	}
	fields := LimitFields(&l)
	for entry := range strings.SplitSeq(text, ",") {
		name, value, _ := strings.Cut(entry, "=")
		name = strings.TrimSpace(name)
		value = strings.TrimSpace(value)
		i := slices.IndexFunc(fields, func(f LimitField) bool { return f.Name == name })
		switch {
		case i < 0:
			return l, tracker.Fieldf(flag, "has no field %q: write it like triggers=50,bots=10,runs_per_month=10000", tracker.Clip(name, tracker.LabelMaxBytes))
		case *fields[i].Limit != "":
			return l, tracker.Fieldf(flag, "has %s twice", name)
		case value == "":
			return l, tracker.Fieldf(flag, "%s %s", name, LimitWant)
		}
		*fields[i].Limit = trigger.Limit(value)
	}
	return l, CheckLimits(flag, l)
}

// FormatLimits returns the text that ParseLimits reads.
func FormatLimits(l trigger.MemberLimits) string {
	var entries []string
	for _, f := range LimitFields(&l) {
		if *f.Limit != "" {
			entries = append(entries, f.Name+"="+string(*f.Limit))
		}
	}
	return strings.Join(entries, ",")
}
