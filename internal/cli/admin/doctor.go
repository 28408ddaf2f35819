package admin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/majority"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// DoctorCmd is `triggerd doctor`.
type DoctorCmd struct {
	Output       string `short:"o" help:"Output format: ${enum}." enum:"table,json" default:"table"`
	MemberLimits string `help:"The value that the replicas get for this flag. By default, that of the replica that ran last." placeholder:"LIMITS"`
	storage.MongoFlags
	storage.PostgresFlag
}

// Help implements kong.HelpProvider.
func (DoctorCmd) Help() string {
	return `The exit code is 3 if triggerd can't work with the database as it is. The check writes to a temporary collection and drops it afterwards. With --application-postgres, it also checks that database's schema, grants, queries, watches and indexes. With --application-handler, it sends the handler a ticket that changes nothing.`
}

// Run checks the database.
func (c *DoctorCmd) Run(ctx context.Context, std output.Streams) error {
	if err := c.CheckPostgres(); err != nil {
		return err
	}
	if c.MongoURI == "" && c.ApplicationPostgres == "" {
		return std.Say("Without --mongo-uri there is no database to check. `triggerd fsck` checks a file.")
	}
	d, err := c.diagnose(ctx)
	if errors.Is(err, majority.ErrMissing) {
		problem := boardmongo.Problem{Severe: true, What: wording.Sentence(majority.ErrMissing.Error()), Do: majority.Advice}
		d = &boardmongo.Diagnosis{Problems: []boardmongo.Problem{problem}}
	} else if err != nil {
		return err
	}
	if c.ApplicationPostgres != "" {
		problems, err := c.checkPostgres(ctx)
		if err != nil {
			return err
		}
		d.Problems = append(d.Problems, problems...)
	}
	if c.Output == "json" {
		err = output.PrintJSON(std.Out, d)
	} else {
		err = c.print(std, d)
	}
	if err == nil && hasSevere(d) {
		err = exit.ErrTroubles
	}
	return err
}

func (c *DoctorCmd) diagnose(ctx context.Context) (*boardmongo.Diagnosis, error) {
	if c.MongoURI == "" {
		return &boardmongo.Diagnosis{Problems: []boardmongo.Problem{}}, nil
	}
	defaults, err := member.ParseLimits("--member-limits", c.MemberLimits)
	if err != nil {
		return nil, err
	}
	store, err := storage.RequiredMongo(c.MongoFlags).Connect(ctx, zerolog.Nop()) // the diagnosis has the warnings
	if err != nil {
		return nil, err
	}
	defer storage.CloseStore(store)
	d, err := store.Diagnose(ctx)
	if err != nil || hasSevere(d) { // the collections may be another program's
		return d, err
	}
	warnings, err := checkMemberLimits(ctx, store, defaults)
	d.Problems = append(d.Problems, warnings...)
	return d, err
}

func hasSevere(d *boardmongo.Diagnosis) bool {
	return slices.ContainsFunc(d.Problems, func(p boardmongo.Problem) bool { return p.Severe })
}

func (c *DoctorCmd) print(std output.Streams, d *boardmongo.Diagnosis) error {
	if d.Server != "" { // nothing is measured without a majority
		if err := std.Say("%s. A write takes %d ms.", d.Server, d.WriteMillis); err != nil {
			return err
		}
	}
	for _, coll := range slices.Sorted(maps.Keys(d.Documents)) {
		var counts []string
		for _, shard := range slices.Sorted(maps.Keys(d.Documents[coll])) {
			counts = append(counts, fmt.Sprintf("%d on %s", d.Documents[coll][shard], shard))
		}
		if err := std.Say("%s is sharded by tenant. Documents: %s.", coll, strings.Join(counts, ", ")); err != nil {
			return err
		}
	}
	for _, p := range d.Problems {
		if err := output.PrintTrouble(std.Out, p.Severe, strings.TrimSpace(p.What+" "+p.Do)); err != nil {
			return err
		}
	}
	if len(d.Problems) == 0 {
		return std.Say("No problems found.")
	}
	return nil
}
