package launch

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// payloadMaxBytes is the largest client_payload that GitHub accepts.
const payloadMaxBytes = 65535

// gitHub starts workflows of GitHub Actions, with the bot's secret as the token.
//
// GitHub starts a second run for a second request, so these bots are always unsafe.
type gitHub struct{ transport http.RoundTripper }

var (
	_ trigger.Launcher = (*gitHub)(nil)
	_ trigger.Follower = (*gitHub)(nil)
	_ trigger.Stopper  = (*gitHub)(nil)
)

func (g *gitHub) api(r *trigger.LaunchRequest) *githubapi.Client {
	return githubapi.New(g.transport, r.Bot.URL, string(r.Secret))
}

// Launch starts the workflow. Each error is a *trigger.LaunchError.
func (g *gitHub) Launch(ctx context.Context, r trigger.LaunchRequest) (started trigger.Launched, err error) {
	to := &r.Bot.GitHub
	if to.Event == "" {
		started, err = g.api(&r).DispatchWorkflow(ctx, to.Repository, to.Workflow, to.Ref, inputs(&r))
	} else {
		err = g.api(&r).DispatchEvent(ctx, to.Repository, to.Event, payload(&r))
	}
	return withoutSecrets(started, &r), err
}

// inputs returns the inputs of the workflow: the subscription's args, and the launch's id.
func inputs(r *trigger.LaunchRequest) map[string]string {
	body := trigger.LaunchBody{Args: make(map[string]string)}
	_ = json.Unmarshal([]byte(r.Body), &body)
	if input := r.Bot.GitHub.IDInput; input != "" {
		body.Args[input] = r.Key
	}
	return body.Args
}

// payload returns the client_payload: what an HTTP bot gets, and the launch's id. If that is too
// large, it loses a tracker's payload, the feedback, and then the text of the card. GitHub allows 10 fields.
func payload(r *trigger.LaunchRequest) json.RawMessage {
	var body struct {
		ID string `json:"id"`
		trigger.LaunchBody
	}
	_ = json.Unmarshal([]byte(r.Body), &body)
	body.ID = r.Key
	body.Vars = nil // it would be the eleventh field
	body.LaunchDigest = nil
	body.State = nil
	body.Comment = nil
	body.Names = nil
	body.SlackText = "" // the bot may have had another kind when the body was stored
	out, _ := json.Marshal(body)
	if len(out) > payloadMaxBytes && body.Event.Webhook != nil && body.Event.Data != nil {
		body.Event.Data = nil
		body.Event.Webhook.Omitted = tracker.OmittedTooLarge
		out, _ = json.Marshal(body)
	}
	if len(out) > payloadMaxBytes && body.Event.Feedback != nil {
		body.Event.Feedback = nil
		out, _ = json.Marshal(body)
	}
	if len(out) > payloadMaxBytes && body.Card != nil {
		body.Card.Body = ""
		out, _ = json.Marshal(body)
	}
	return out
}

// Follow implements trigger.Follower. If the run's id is unknown, because an answer was lost, the
// run is looked for by the launch's id in its name.
func (g *gitHub) Follow(ctx context.Context, r trigger.LaunchRequest) (run trigger.Report, err error) {
	to := &r.Bot.GitHub
	switch {
	case r.RunID != "":
		run, err = g.api(&r).Run(ctx, to.Repository, r.RunID)
	case to.Event == "":
		run, err = g.api(&r).FindRun(ctx, to.Repository, to.Workflow, "workflow_dispatch", r.Key)
	default:
		run, err = g.api(&r).FindRun(ctx, to.Repository, "", "repository_dispatch", r.Key)
		run.State, run.Text = "", "" // the event may have started others, too
	}
	return withoutSecrets(run, &r), err
}

// Stop implements trigger.Stopper. If the run's id is unknown, it is looked for.
func (g *gitHub) Stop(ctx context.Context, r trigger.LaunchRequest) error {
	if r.RunID == "" {
		run, err := g.Follow(ctx, r)
		if err != nil {
			return err
		}
		r.RunID = run.RunID
	}
	return g.api(&r).CancelRun(ctx, r.Bot.GitHub.Repository, r.RunID)
}
