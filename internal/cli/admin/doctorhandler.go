package admin

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/app/postgres/appdb"
	"github.com/triggerd/triggerd/internal/manage/postgres/handler"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// probeTimeout is how long doctor waits for the application's handler.
const probeTimeout = 10 * time.Second

// handlerProblems tries the application's handler, if the command has its address.
func (c *DoctorCmd) handlerProblems(ctx context.Context, db *appdb.DB) []boardmongo.Problem {
	client, closeClient := c.OpenHandler(db, probeTimeout)
	defer closeClient()
	if client == nil {
		return nil
	}
	err := client.Probe(ctx)
	if err == nil {
		return nil
	}
	if errors.Is(err, handler.ErrAutocommit) {
		return []boardmongo.Problem{{What: wording.Sentence(err.Error()), Do: "Begin a transaction before that call, and commit it after the handler's writes."}}
	}
	return []boardmongo.Problem{{
		Severe: true, What: wording.Sentence(err.Error()),
		Do: "No result or action arrives until the handler at --application-handler passes the request's body to triggerd.receive, and commits.",
	}}
}
