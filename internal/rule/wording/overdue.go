package wording

// Overdue says that saving a trigger makes some timers due.
func Overdue(timers int) string {
	if timers == 1 {
		return "1 card has already waited long enough: the trigger fires for it ten minutes after the save"
	}
	return Plural(timers, "card") + " have already waited long enough: the trigger fires for them ten minutes after the save"
}
