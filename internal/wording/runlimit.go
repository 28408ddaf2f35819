package wording

// RunLimit says that a tenant's members have reached their runs_per_month.
func RunLimit(limit int) string {
	if limit == 0 {
		return "the monthly limit is 0 runs"
	}
	return "the monthly limit of " + Many(limit, "run") + " is reached"
}
