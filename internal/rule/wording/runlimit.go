package wording

// RunLimit says that a tenant's members have reached their runs_per_month.
func RunLimit(limit int) string {
	if limit == 0 {
		return "the monthly limit is 0 runs"
	}
	return "the monthly limit of " + Many(limit, "run") + " is reached"
}

// MonthlyRuns is a forecast's line about the runs that a members' trigger would use.
func MonthlyRuns(runs int) string {
	if runs == 0 {
		return "would use no runs for now"
	}
	return "would use about " + Many(runs, "run") + " a month"
}

// ExceedsRunLimit continues MonthlyRuns for a trigger that needs more than runs_per_month.
func ExceedsRunLimit(limit int) string {
	return "which exceeds the monthly limit of " + Many(limit, "run") + ". At the limit, triggers stop until the month ends"
}
