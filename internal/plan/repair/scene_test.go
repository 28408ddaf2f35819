package repair_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/plan/repair"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const tenant = enginetest.Tenant

// rule is the trigger under test, in the policy release.
type rule struct {
	name, label, bot, env string
	more                  []string
}

// request is what a bot has received.
type request struct {
	bot, key, env, body string
	// mayHaveStarted is set unless the bot has clearly rejected the request.
	mayHaveStarted bool
}

// scene has the bots prod and staging, and one trigger. Its engine runs only in settle.
type scene struct {
	*enginetest.Replica
	t     *testing.T
	rule  rule
	prune bool
	// said is the output of the latest apply.
	said string
	// editsIn is the store that an apply uses.
	editsIn trigger.Store
	// blockers block the cards of queue.
	blockers []string

	mu       sync.Mutex
	response *trigger.LaunchError
	requests []request
}

func newScene(t *testing.T, store trigger.Store, more ...string) *scene {
	t.Helper()
	s := &scene{t: t, editsIn: store, rule: rule{name: "ship", label: "go", bot: "prod", env: "prod", more: more}}
	s.Replica = enginetest.NewReplica(store, "r1", s.launch)
	require.NoError(t, store.Boards().Save(t.Context(), enginetest.WorkBoard()))
	s.Bot(t, tenant, "prod")
	s.Bot(t, tenant, "staging")
	s.apply()
	return s
}

func (s *scene) launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var body struct {
		Args map[string]string `json:"args"`
	}
	if err := json.Unmarshal([]byte(r.Body), &body); err != nil {
		return trigger.Launched{}, err
	}
	s.requests = append(s.requests, request{r.BotID, r.Key, body.Args["env"], r.Body, s.response == nil || !s.response.Definite})
	if s.response != nil {
		return trigger.Launched{}, s.response
	}
	return trigger.Launched{RunID: "run"}, nil
}

func (s *scene) apply() {
	s.t.Helper()
	r := s.rule
	fields := fmt.Sprintf("name: %s, if: {labels_all: [%s]}, bot: %s, args: {env: %s}", r.name, r.label, r.bot, r.env)
	fields = strings.Join(append([]string{fields}, r.more...), ", ")
	s.applyFile("policy: release, triggers: [{" + fields + "}, {name: kept, if: {labels_all: [never]}, do: {comment: Hi}}]")
}

func (s *scene) applyFile(text string) {
	s.t.Helper()
	file, err := apply.Parse("file", []byte("{"+text+"}"))
	require.NoError(s.t, err)
	result, err := apply.Apply(s.t.Context(), file, apply.Params{Store: s.editsIn, Clock: s.Store, FirstTenant: tenant, Prune: s.prune})
	require.NoError(s.t, err)
	s.said = result.String() + strings.Join(result.Notices(), "\n")
}

func (s *scene) editBot(id string, change func(*trigger.Bot)) {
	s.t.Helper()
	bot, err := s.Store.Bots().Get(s.t.Context(), tenant, id)
	require.NoError(s.t, err)
	change(bot)
	bot.Revision++
	require.NoError(s.t, s.Store.Bots().Save(s.t.Context(), bot))
}

func (s *scene) deleteBot(id string) {
	s.t.Helper()
	bot, err := s.Store.Bots().Get(s.t.Context(), tenant, id)
	require.NoError(s.t, err)
	require.NoError(s.t, s.Store.Bots().Delete(s.t.Context(), tenant, id, bot.Revision))
}

func (s *scene) deleteTrigger() {
	s.t.Helper()
	sub := s.Subscription(s.t, "ship")
	require.NoError(s.t, s.Store.Subscriptions().Delete(s.t.Context(), tenant, sub.ID, sub.Revision))
}

func (s *scene) toStaging() {
	s.rule.bot = "staging"
	s.rule.env = "staging"
	s.apply()
}

func (s *scene) rename() {
	s.rule.name = "ship2"
	s.apply()
}

func (s *scene) fire() {
	s.CreateCard(s.t, tenant, "c1", "go")
	s.Drain(s.t, tenant)
}

// failWith makes one attempt, to which the bot responds with an error.
func (s *scene) failWith(status int) {
	rejects := status/100 == 4
	s.response = &trigger.LaunchError{Message: "failed", Status: status, Permanent: rejects, Definite: rejects || status == 503, RetryAfter: time.Minute}
	s.settle()
	s.response = nil
}

// row returns the first launch.
func (s *scene) row() *trigger.Effect {
	s.t.Helper()
	rows := s.Rows(s.t, tenant)
	i := slices.IndexFunc(rows, func(row trigger.Effect) bool { return row.Job().ForBot() })
	require.NotEqual(s.t, -1, i, "no launch")
	return &rows[i]
}

func (s *scene) decide(action trigger.Action) (*trigger.Effect, error) {
	row := s.row()
	return s.Dead.Decide(s.t.Context(), trigger.Decision{TenantID: tenant, EffectID: row.ID, Action: action, By: "mona", StartedAt: row.DeliveryStartedAt})
}

// do decides about the launch, and settles.
func (s *scene) do(action trigger.Action) {
	s.t.Helper()
	_, err := s.decide(action)
	require.NoError(s.t, err)
	s.settle()
}

// settle makes retries due, and runs the engine until each row has ended, waits for a person, or has failed once more.
func (s *scene) settle() {
	s.t.Helper()
	ctx := s.t.Context()
	failures := 0
	for _, row := range s.Rows(s.t, tenant) {
		failures += len(row.Errors)
		if row.State.Live() && len(row.Errors) > 0 {
			_, err := s.Store.EffectUpdateMany(ctx, []trigger.Effect{row}, trigger.DueStep(s.Store.Now()))
			require.NoError(s.t, err)
			require.NoError(s.t, s.Store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: tenant, Lane: row.Lane, Due: s.Store.Now()}}))
		}
	}
	s.Replica = enginetest.NewReplica(s.Store, "r1", s.launch)
	defer s.StartCore(s.t)()
	wait.Until(s.t, "the engine to be idle", func() bool {
		return !slices.ContainsFunc(s.Rows(s.t, tenant), func(row trigger.Effect) bool {
			failedOnce := s.response != nil && len(row.Errors) > failures
			return row.State.Live() && !failedOnce
		})
	})
}

func (s *scene) foreseeDeletion() string {
	return strings.Join(repair.Foresee(s.t.Context(), s.Store, s.Subscription(s.t, "ship"), nil), "\n")
}
