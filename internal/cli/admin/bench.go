package admin

import (
	"context"
	"fmt"
	"os"
	"runtime/pprof"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/cli/bench"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// BenchCmd is `triggerd bench`.
type BenchCmd struct {
	Store         string        `env:"-" help:"Where to measure: ${enum}. mongodb needs --mongo-uri; file creates a file in the working directory and removes it afterwards." enum:"mongodb,file,memory" default:"mongodb"`
	MongoURI      string        `name:"mongo-uri" help:"MongoDB connection string. The benchmark creates its own database there and drops it afterwards." placeholder:"URI"`
	StoreTimeout  time.Duration `help:"Timeout of one database operation." default:"10s"`
	Events        int           `env:"-" help:"Number of card changes." default:"20000"`
	Tenants       int           `env:"-" help:"Number of tenants." default:"20"`
	Bots          int           `env:"-" help:"Bots per tenant." default:"1"`
	Subscriptions int           `name:"triggers" env:"-" help:"Triggers per tenant; each event fires at most one." default:"1"`
	MatchRatio    float64       `env:"-" help:"Fraction of events that fire a trigger, 0 to 1." default:"1"`
	Replicas      int           `env:"-" help:"Number of replicas, all in this process." default:"1"`
	Slots         int           `env:"-" help:"Concurrent launches per replica." default:"64"`
	Launcher      string        `env:"-" help:"What a launch does: ${enum}. http calls a bot on loopback." enum:"noop,http" default:"noop"`
	Slices        int           `env:"-" help:"Number of slices that the events are split into; the first is a warm-up." default:"4"`
	Baseline      bool          `env:"-" help:"Compare with a baseline engine that processes one launch at a time, alternating on the same log."`
	Rate          float64       `env:"-" help:"Changes per second at which to measure latency; 0 skips it." default:"0"`
	RateFor       time.Duration `env:"-" help:"How long to measure each of the two latencies." default:"20s"`
	CPUProfile    string        `name:"cpu-profile" env:"-" help:"File to write a CPU profile of the run to, for go tool pprof." placeholder:"FILE"`
	JSON          bool          `name:"json" env:"-" help:"Report as JSON."`
}

// Run measures and reports.
func (c *BenchCmd) Run(ctx context.Context, std output.Streams) error {
	p := bench.Params{
		Timeout: c.StoreTimeout, Events: c.Events, Tenants: c.Tenants, Bots: c.Bots, Subscriptions: c.Subscriptions, MatchRatio: c.MatchRatio,
		Replicas: c.Replicas, Slots: c.Slots, HTTP: c.Launcher == "http", Slices: c.Slices, Baseline: c.Baseline, Rate: c.Rate, RateFor: c.RateFor,
		File: c.Store == "file",
	}
	if c.Store == "mongodb" {
		if c.MongoURI == "" {
			return tracker.Fieldf("--mongo-uri", "is required, unless --store is file or memory")
		}
		if c.StoreTimeout <= 0 {
			return tracker.Fieldf("--store-timeout", "must be positive")
		}
		p.MongoURI, p.Database = c.MongoURI, "triggerd_bench_"+strings.ReplaceAll(uuid.NewString()[:13], "-", "")
	}
	if err := p.Validate(); err != nil {
		return err
	}
	if c.CPUProfile != "" {
		f, err := os.Create(c.CPUProfile)
		if err != nil {
			return tracker.Fieldf("--cpu-profile", "can't be written: %v", err)
		}
		defer func() { _ = f.Close() }()
		if err := pprof.StartCPUProfile(f); err != nil {
			return fmt.Errorf("bench: %w", err)
		}
		defer pprof.StopCPUProfile()
	}
	tell, done := progress(std)
	p.Progress = tell
	report, err := bench.Run(ctx, p)
	done()
	if err != nil {
		return fmt.Errorf("bench: %w", err)
	}
	if c.JSON {
		return output.PrintJSON(std.Out, report)
	}
	_, err = fmt.Fprint(std.Out, report.String())
	return err
}

// progress tells on a terminal what is under way; done clears the line.
func progress(std output.Streams) (tell func(format string, args ...any), done func()) {
	if output.Terminal(std.Err) {
		return func(format string, args ...any) { fmt.Fprintf(std.Err, "\r\x1b[K"+format, args...) }, func() { fmt.Fprint(std.Err, "\r\x1b[K") }
	}
	return nil, func() {}
}
