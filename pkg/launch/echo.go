package launch

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	echoTakes = 2 * time.Second
	// echoAsk is how long triggerd waits before it asks for such a run again.
	echoAsk = time.Second
	echoID  = "practice-"
	// echoAsksID is the id of every run that asks a question.
	echoAsksID = "practice-question"
)

// echo is the bot for practice. It accepts each launch inside this process, seems to work for some
// seconds, and sends nothing anywhere. The id of a run says when it began. So nothing is stored,
// and any replica knows how it goes, also after a restart.
//
// If the trigger has the arg "question", the run asks it and succeeds when it is answered.
type echo struct{}

var (
	_ trigger.Launcher = echo{}
	_ trigger.Follower = echo{}
)

// Launch implements trigger.Launcher.
func (echo) Launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	var body trigger.LaunchBody
	if json.Unmarshal([]byte(r.Body), &body) == nil && body.Args["question"] != "" {
		return trigger.Launched{State: trigger.RunNeedsInput, Text: body.Args["question"], RunID: echoAsksID}, nil
	}
	return trigger.Launched{
		State: trigger.RunGoing, Text: "Reading the card", RunID: echoID + strconv.FormatInt(time.Now().UnixMilli(), 10), AskAgain: echoAsk,
	}, nil
}

// Follow implements trigger.Follower.
func (echo) Follow(_ context.Context, r trigger.LaunchRequest) (trigger.Report, error) {
	if r.RunID == echoAsksID {
		if r.Stopping {
			return trigger.Report{State: trigger.RunStopped}, nil
		}
		i := slices.IndexFunc(r.Answers, func(a trigger.Reply) bool { return a.Generation == r.Generation })
		if i < 0 {
			return trigger.Report{}, nil // repeating the question could reopen it after a concurrent answer
		}
		return trigger.Report{State: trigger.RunSucceeded, Text: "Hello, " + r.Answers[i].Text + "!"}, nil
	}
	began, err := strconv.ParseInt(strings.TrimPrefix(r.RunID, echoID), 10, 64)
	if err != nil {
		return trigger.Report{}, fmt.Errorf("%q is not the id of a practice run", r.RunID)
	}
	// A run that begins later than now was launched by a replica with another clock.
	if age := time.Since(time.UnixMilli(began)); age >= 0 && age < echoTakes {
		return trigger.Report{State: trigger.RunGoing, Text: "Writing an answer", AskAgain: echoAsk}, nil
	}
	return trigger.Report{State: trigger.RunSucceeded, Text: "Hello!"}, nil
}
