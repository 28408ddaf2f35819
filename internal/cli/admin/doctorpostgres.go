package admin

import (
	"context"
	"errors"
	"fmt"

	"github.com/triggerd/triggerd/internal/app/postgres/appdb"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// checkPostgres returns what is wrong with the application's database.
func (c *DoctorCmd) checkPostgres(ctx context.Context) ([]boardmongo.Problem, error) {
	db, err := c.OpenPostgres(ctx)
	if err != nil {
		return nil, err
	}
	defer db.Close()
	problems, err := postgresProblems(ctx, db)
	if failure, ok := errors.AsType[*pgoutbox.Error](err); ok {
		return append(problems, boardmongo.Problem{Severe: true, What: "The application's PostgreSQL: " + failure.Cause + ".", Do: failure.Next}), nil
	}
	if err != nil {
		return nil, err
	}
	return append(problems, c.handlerProblems(ctx, db)...), nil
}

func postgresProblems(ctx context.Context, db *appdb.DB) (problems []boardmongo.Problem, _ error) {
	if err := db.Check(ctx); err != nil {
		return nil, err
	}
	survey, err := db.Survey(ctx, 1)
	if err != nil {
		return nil, err
	}
	for _, broken := range survey.Broken {
		problems = append(problems, boardmongo.Problem{Severe: true, What: broken.Message})
	}
	var all pgoutbox.Backlog
	for _, backlog := range survey.Backlogs {
		all.Stuck += backlog.Stuck
		all.Lag = max(all.Lag, backlog.Lag)
	}
	if len(survey.Stuck) > 0 {
		first := survey.Stuck[0]
		problems = append(problems, boardmongo.Problem{
			What: fmt.Sprintf("Cards and boards that are stuck in PostgreSQL: %d, such as the %s %s: %s", all.Stuck, first.Kind, first.Key, wording.Sentence(first.Cause)),
			Do:   "`triggerd status` names them.",
		})
	}
	if len(survey.LeftOut) > 0 {
		first := survey.LeftOut[0]
		problems = append(problems, boardmongo.Problem{
			What: fmt.Sprintf("Invalid values are left out, as of the %s %s: %s.", first.Kind, first.Key, first.Cause),
			Do:   "`triggerd status` names the tenants.",
		})
	}
	if all.Lag > pgoutbox.LateAfter {
		problems = append(problems, boardmongo.Problem{
			What: fmt.Sprintf("A change has waited in PostgreSQL for %d seconds.", int(all.Lag.Seconds())),
			Do:   "Check that a replica runs with --application-postgres. `triggerd status` then says why the change waits.",
		})
	}
	advice, err := db.Advice(ctx)
	for _, finding := range advice {
		problems = append(problems, boardmongo.Problem{What: finding.Message})
	}
	return problems, err
}
