package monitor

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	// causesListed is the number of causes up to which a command names them, although a filter would do.
	causesListed = 3
	// causesPerDecision is the most causes that the API accepts in a bulk decision.
	causesPerDecision = 100
)

// troubles prints the troubles. Failures that differ only in their texts are printed once, as alerts announce them.
func (c *StatusCmd) troubles(w io.Writer, troubles []ops.Trouble) error {
	all := ops.FoldTroubles(troubles)
	for i := range all {
		t := all[i].Trouble
		if t.Policy != "" {
			if err := c.pausedPolicy(w, all, i); err != nil {
				return err
			}
			continue
		}
		if texts := len(all[i].CauseIDs); texts > 1 {
			t.Cause = fmt.Sprintf("%d different errors, such as: %s", texts, t.Cause)
		}
		if err := c.trouble(w, &t, selectors(&all[i], all)...); err != nil {
			return err
		}
	}
	return nil
}

// selectors returns the flags that select a trouble's launches and none of the others, for each bulk decision
// that this needs.
func selectors(t *ops.FoldedTrouble, all []ops.FoldedTrouble) (groups []string) {
	byReason := "--reason " + string(t.Reason)
	if t.CauseID == "" { // an older server
		return []string{byReason}
	}
	sharesFilter := slices.ContainsFunc(all, func(o ops.FoldedTrouble) bool {
		sameBot := t.Bot == "" || o.Bot == t.Bot
		return o.CauseID != t.CauseID && o.Tenant == t.Tenant && o.Reason == t.Reason && sameBot
	})
	if len(t.CauseIDs) > causesListed && !sharesFilter {
		if t.Bot != "" {
			byReason = "--bot " + t.Bot + " " + byReason
		}
		if t.Hook == "" {
			byReason += " --matching" // which a retry by cause implies for finished cards
		}
		return []string{byReason}
	}
	for ids := range slices.Chunk(t.CauseIDs, causesPerDecision) {
		groups = append(groups, "--cause "+strings.Join(ids, ","))
	}
	return groups
}
