package monitor

import (
	"context"
	"encoding/json"
	"net/url"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// StatsCmd is `triggerd stats`.
type StatsCmd struct {
	Since time.Duration `env:"-" default:"30d" help:"The period, which ends now."`
	call.TenantFlag
	call.OutputFlag
	call.APIFlags
}

// Run prints the statistics of a tenant's bots.
func (c *StatsCmd) Run(ctx context.Context, std output.Streams) error {
	if c.Since <= 0 || c.Since > ops.StatsPeriodMax {
		return tracker.Fieldf("--since", "must be a duration of up to 999d, such as 12h or 30d")
	}
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		var text json.RawMessage
		if _, err := a.Get(ctx, c.Path("stats", "bots"), url.Values{"since": {c.Since.String()}}, &text); err != nil {
			return call.Missing(err, "tenant %s not found, or the server is too old for statistics", c.Tenant)
		}
		if !c.ForPeople() {
			return c.Print(a.Out, text)
		}
		var stats ops.WorkStats
		if err := json.Unmarshal(text, &stats); err != nil {
			return err
		}
		return printStats(a, &stats)
	})
}

func printStats(a *call.APIClient, stats *ops.WorkStats) error {
	if len(stats.Bots) == 0 {
		return a.Say("No bot reports its runs.")
	}
	shorter := strings.NewReplacer(" started", "", " opened", "")
	rows := [][]string{{"BOT"}}
	for _, figure := range stats.Bots[0].Figures() {
		rows[0] = append(rows[0], strings.ToUpper(shorter.Replace(figure.Name)))
	}
	for i := range stats.Bots {
		row := []string{stats.Bots[i].Bot}
		for _, figure := range stats.Bots[i].Figures() {
			row = append(row, figure.Text)
		}
		rows = append(rows, row)
	}
	err := output.PrintTable(a.Out, rows)
	for _, note := range stats.Notes() {
		if err == nil {
			err = a.Say("%s", note)
		}
	}
	return err
}
