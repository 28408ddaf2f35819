package main

import (
	"context"
	"encoding/json"
	"net/url"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

type statsCmd struct {
	Since time.Duration `env:"-" default:"30d" help:"The period, which ends now."`
	tenantFlag
	outputFlag
	apiFlags
}

// Run prints the statistics of a tenant's bots.
func (c *statsCmd) Run(ctx context.Context, std streams) error {
	if c.Since <= 0 || c.Since > ops.StatsPeriodMax {
		return tracker.Fieldf("--since", "must be a duration of up to 999d, such as 12h or 30d")
	}
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		var text json.RawMessage
		if _, err := a.Get(ctx, c.path("stats", "bots"), url.Values{"since": {c.Since.String()}}, &text); err != nil {
			return missing(err, "tenant %s not found, or the server is too old for statistics", c.Tenant)
		}
		if !c.forPeople() {
			return c.print(a.out, text)
		}
		var stats ops.WorkStats
		if err := json.Unmarshal(text, &stats); err != nil {
			return err
		}
		return printStats(a, &stats)
	})
}

func printStats(a *apiClient, stats *ops.WorkStats) error {
	if len(stats.Bots) == 0 {
		return a.say("No bot reports its runs.")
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
	err := printTable(a.out, rows)
	for _, note := range stats.Notes() {
		if err == nil {
			err = a.say("%s", note)
		}
	}
	return err
}
