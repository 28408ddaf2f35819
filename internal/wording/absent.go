package wording

// WaitRunnerAbsent is the wait of a run whose runner has stopped reporting.
const WaitRunnerAbsent WaitCode = "runner_absent"

// Absent has the texts of such a run that may be public.
var Absent = Entry{
	Status{"waits", "Runner absent"},
	"running", "its runner has stopped reporting",
	"Restart the runner to continue. A stop ends the run at once.", "is waiting",
}

// AbsentWait returns the wait of a run whose runner is absent.
func AbsentWait(runner string) Wait {
	e := Absent
	e.Text = "its runner " + runner + " has stopped reporting"
	return Wait{WaitRunnerAbsent, e}
}
