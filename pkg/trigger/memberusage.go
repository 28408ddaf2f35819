package trigger

import (
	"cmp"
	"maps"
	"time"
)

// UsageMonths is how many calendar months a MemberUsage keeps.
const UsageMonths = 13

const monthLayout = "2006-01"

// MemberUsage counts the runs of a tenant's members (T14, the meter). Heads share it, so never change one. nil is empty.
type MemberUsage struct {
	// Months has the months with any usage, by MonthOf.
	Months map[string]MonthUsage `json:"months"`
}

// MonthUsage is the usage of one calendar month.
type MonthUsage struct {
	Runs int `json:"runs"`
	// SkippedFrom and SkippedTo are the seqs of the first and the last event for which runs_per_month stopped a trigger.
	SkippedFrom int64 `json:"skipped_from,omitempty"`
	SkippedTo   int64 `json:"skipped_to,omitempty"`
}

// MonthOf returns the calendar month of a time in UTC, such as 2027-01.
func MonthOf(at time.Time) string { return at.UTC().Format(monthLayout) }

// Of returns the usage of a month.
func (u *MemberUsage) Of(month string) MonthUsage {
	if u == nil {
		return MonthUsage{}
	}
	return u.Months[month]
}

// Plus returns the sum of two usages, from more.OldestKept on. more must be about later events.
func (u *MemberUsage) Plus(more *MemberUsage) *MemberUsage {
	if more == nil {
		return u
	}
	sum := make(map[string]MonthUsage)
	if u != nil {
		maps.Copy(sum, u.Months)
	}
	for month, added := range more.Months {
		have := sum[month]
		sum[month] = MonthUsage{
			Runs: have.Runs + added.Runs, SkippedFrom: cmp.Or(have.SkippedFrom, added.SkippedFrom), SkippedTo: max(have.SkippedTo, added.SkippedTo),
		}
	}
	oldest := more.OldestKept()
	maps.DeleteFunc(sum, func(month string, _ MonthUsage) bool { return month < oldest })
	return &MemberUsage{Months: sum}
}

// OldestKept returns the first of the UsageMonths that end with the usage's latest month.
func (u *MemberUsage) OldestKept() string {
	var latest string
	for month := range u.Months {
		latest = max(latest, month)
	}
	start, _ := time.Parse(monthLayout, latest) // without a month, the result precedes all of them
	return MonthOf(start.AddDate(0, 1-UsageMonths, 0))
}

// Metering says that the meter has counted a row of a members' trigger. It is empty for other rows, and for a timer
// that has not been due.
type Metering string

const (
	// MeteredUnlimited rows were counted while the tenant had no runs_per_month.
	MeteredUnlimited Metering = "unlimited"
	// MeteredLimited rows were counted toward runs_per_month, which takes the place of launches_per_day.
	MeteredLimited Metering = "limited"
)

// MeteredStep stores a claimed row's Metered.
func MeteredStep(m Metering) Step { return SetField("metered", m, StateClaimed) }
