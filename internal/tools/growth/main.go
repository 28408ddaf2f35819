// Command growth measures what a long history, a backlog and idle tenants cost. It fails if something costs
// too much. `make bench-growth` runs it.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"
	"github.com/google/uuid"
)

type flags struct {
	MongoURI     string        `name:"mongo-uri" env:"TRIGGERD_TEST_MONGO_URI" help:"MongoDB connection string. The benchmark creates its own databases there and drops them afterwards." placeholder:"URI"`
	Triggerd     string        `help:"The program whose memory is measured." default:"bin/triggerd"`
	StoreTimeout time.Duration `help:"Timeout of one database operation." default:"10s"`
	History      []int         `help:"Rows of history to measure with; empty skips it." default:"1000,100000,1000000"`
	Backlog      []int         `help:"Rows of backlog in another lane to measure with; empty skips it." default:"1000,100000"`
	Tenants      []int         `help:"Idle tenants to measure with; empty skips it." default:"10,10000"`
	Pending      int           `help:"Pending rows while a server's memory is measured; 0 skips it." default:"1000000"`
	Rounds       int           `help:"How many times each case is measured, in turns." default:"25"`
	IdleFor      time.Duration `help:"How long to observe idle replicas." default:"30s"`
	ServeFor     time.Duration `help:"How long to run the server whose memory is measured." default:"30s"`
	JSON         bool          `name:"json" help:"Report as JSON."`
}

func main() {
	var f flags
	parsed := kong.Parse(&f)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := f.measure(ctx)
	stop()
	parsed.FatalIfErrorf(err)
}

func (f *flags) measure(ctx context.Context) error {
	report, err := MeasureGrowth(ctx, GrowthParams{
		MongoURI: f.MongoURI, Database: "triggerd_bench_" + strings.ReplaceAll(uuid.NewString()[:13], "-", ""), Timeout: f.StoreTimeout,
		History: f.History, Backlog: f.Backlog, Tenants: f.Tenants, Pending: f.Pending, Rounds: f.Rounds, IdleFor: f.IdleFor, ServeFor: f.ServeFor,
		Serve: f.serve, Progress: log.Printf,
	})
	if err != nil {
		return err
	}
	if f.JSON {
		err = json.NewEncoder(os.Stdout).Encode(report)
	} else {
		_, err = fmt.Print(report)
	}
	if err == nil && len(report.Failures) > 0 {
		err = fmt.Errorf("%d failures, the first: %s", len(report.Failures), report.Failures[0])
	}
	return err
}

// serve passes the connection string in the environment, because anybody on the machine can read arguments.
func (f *flags) serve(ctx context.Context, database string, env []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, f.Triggerd, "serve", "--listen", "127.0.0.1:0", "--log-level", "warn") //nolint:gosec // the caller names the program
	cmd.Env = slices.Concat(env, []string{"TRIGGERD_MONGO_URI=" + f.MongoURI, "TRIGGERD_DATABASE=" + database, "TRIGGERD_STORE_TIMEOUT=" + f.StoreTimeout.String()})
	return cmd
}
