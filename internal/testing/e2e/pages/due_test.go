package pages_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
)

const dueRules = `
boards:
  - {name: work, columns: [{id: todo}, {id: doing}, {id: done, terminal: true}]}
triggers:
  - name: deadline
    on: {board: work, to: doing, zone: Europe/Berlin}
    do: {due: 2020-03-29, add_labels: [dated]}
  - name: announce
    on: {board: work, kinds: [card.edited]}
    when: has(card.due) && card.due != event.before.due
    do: {comment: "Now due on ${card.due}"}
  - name: retrospective
    on: {schedule: "0 9 * * mon#1,friL"}
    disabled: true
    do: {create: {board: work, title: Retrospective}}
`

func TestDueDates(t *testing.T) {
	t.Parallel()
	s := start(t)
	run := func(args ...string) string {
		out, errOut, code := chaos.Run(t, []string{"TRIGGERD_SERVER=" + s.URL, "TRIGGERD_TOKEN=" + s.token(t)}, args...)
		require.Zero(t, code, errOut)
		return out
	}
	file := filepath.Join(t.TempDir(), "triggers.yaml")
	require.NoError(t, os.WriteFile(file, []byte(dueRules), 0o600))
	run("apply", "-f", file)
	run("cards", "create", "Renew the certificate", "--board", "work", "--due", "2099-3-31")
	require.Contains(t, run("cards", "ls"), "2099-03-31")

	p := s.open(t, "/w/home/cards/work-1")
	p.Click("#panel button", "Due 31 Mar 2099")
	p.Eval(`document.querySelector('#card-due input').value = '2099-10-25'`)
	p.Click("#card-due button", "Set")
	p.See("#panel", "set the due date to 25 Oct 2099")
	p.See("#panel", "Now due on 2099-10-25")

	run("cards", "move", "work-1", "doing")
	p.See("#panel", "added dated and set the due date to 29 Mar 2020")
	p.See("#panel", "Now due on 2020-03-29")
	p.Go(s.URL + "/w/home/boards/work")
	p.See(".card .overdue", "Overdue 29 Mar 2020")

	// Berlin has just changed its clocks, so its 29th has ended.
	p.Eval(`const Real = Date; window.Date = class extends Real { constructor(...a) { super(...(a.length ? a : ['2020-03-29T22:30Z'])) } }`)
	for zone, word := range map[string]string{"Europe/Berlin": "Overdue", "Europe/London": "Due", "Pacific/Pago_Pago": "Due", "Pacific/Kiritimati": "Overdue"} {
		p.Zone(zone)
		p.Eval("times()")
		p.See(".card .due", word+" 29 Mar 2020")
	}

	run("cards", "move", "work-1", "done")
	p.Go(s.URL + "/w/home/cards/work-1")
	p.Count(0, ".overdue")
	p.Click("#panel button", "Due 29 Mar 2020")
	p.Click("#card-due button", "Remove")
	p.See("#panel", "removed the due date")
	p.Count(0, ".due")

	p.Go(s.URL + "/w/home/triggers")
	p.See("main", "On the first Monday and last Friday of each month at 09:00 UTC")
}
