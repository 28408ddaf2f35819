package policies

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/listener"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/pipenet"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	tenant     = "acme"
	secret     = "policies-secret-0123456789abcdef"
	virtualURL = "http://triggerd.example.com"
	hookPath   = "/v1/tenants/acme/hooks/tracker"
	// lateInterval is that of late polls.
	lateInterval = 30 * time.Second
)

// stage is the server and the tracker of a scene.
type stage struct {
	scene
	*servertest.Bundle
	t      *testing.T
	site   *site
	bounds bounds
	bots   bots
	// courier is nil if the tracker sends its webhooks itself.
	courier *courier
	// gap is the time between the pieces of an edit.
	gap    time.Duration
	tokens map[string]string // by person
	began  time.Time
	// busy is a lock for the courier's delays, and for edits. A goroutine that waits for a mutex stops virtual time.
	busy chan struct{}
	// working has a place for each story that may make requests at the same time.
	working chan struct{}
	// replicaStore, if set, is the next replica's view of the store.
	replicaStore trigger.Store
	// edits counts the edits of the rules.
	edits int
}

func newStage(t *testing.T, sc scene) *stage {
	t.Helper()
	return &stage{scene: sc, Bundle: servertest.New(t), t: t, tokens: map[string]string{}, busy: make(chan struct{}, 1)}
}

// playVirtual plays a scene in virtual time, with a stand-in for its tracker.
func playVirtual(t *testing.T, sc scene) (histories []*history, faults []fault) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t, sc)
		socket, transport := pipenet.Listen(t)
		transport.IdleConnTimeout = time.Minute // or a request may meet the server's closing of its connection
		s.Client.Transport = transport
		s.URL = virtualURL
		s.working = make(chan struct{}, len(sc.stories))
		s.gap = 200 * time.Millisecond
		s.bounds = virtualBounds(sc)
		s.useStandIn()
		s.start(listener.With(t.Context(), socket))
		t.Cleanup(s.courier.sending.Wait)
		histories, faults = s.play()
	})
	return histories, faults
}

// useStandIn sets the site and the courier for virtual time.
func (s *stage) useStandIn() {
	t := s.t
	s.courier = &courier{t: t, client: s.Client, delays: []time.Duration{0}}
	switch s.tracker {
	case local:
		s.site = localSite(s)
	case gitea:
		standIn := giteatest.InProcessWith(t, s.courier)
		s.site = giteaSite(t, standIn, standIn)
	case github:
		s.site = gitHubSite(t, s.courier)
	case linear:
		s.site = linearSite(t, s.courier)
	}
}

const board = `
boards:
  - name: team
    columns:
      - {id: todo, name: Backlog}
      - {id: ready, name: Ready}
      - {id: review, name: Review}
      - {id: done, name: Done, terminal: true}
      - {id: dropped, name: Canceled, terminal: true}
`

const connection = `
connections:
  - {name: tracker, board: team, columns: {open: todo, closed: done, not_planned: dropped}, comments: true, link_pull_requests: true,
     secret: {env: SECRET}, token: {env: TOKEN}, %s}`

// start starts a server with the timing of `triggerd serve`, connects it, and saves the policy.
func (s *stage) start(ctx context.Context) {
	s.startReplica(ctx)
	s.createTokens(ctx)
	s.apply(board)
	if s.tracker != local {
		s.connect()
	}
	s.savePolicy()
}

func (s *stage) startReplica(ctx context.Context) *server.Server {
	timing := server.TimingDefault()
	timing.FleetEvery = time.Hour // the metrics would take a fifth of the test's time
	if s.feed == latePolls {
		timing.GitHubEvery = lateInterval
	} else {
		timing.GitHubPoll = poll.FastDefault
		timing.UnmeteredPoll = poll.UnmeteredDefault
	}
	replica, err := server.New(server.Params{
		Store: cmp.Or[trigger.Store](s.replicaStore, s.Mem), Sealer: s.Sealer, Launcher: servertest.LaunchFunc(s.bots.accept), Trackers: s.site.transport,
		Logger: zerolog.New(s.Logs).Level(zerolog.WarnLevel), Listen: "127.0.0.1:0", PublicURL: s.URL, Name: "replica", Timing: timing,
	})
	require.NoError(s.t, err)
	require.NoError(s.t, replica.Start(ctx))
	s.t.Cleanup(replica.Stop)
	if s.URL == "" {
		s.URL = "http://" + replica.Addr()
	}
	return replica
}

func (s *stage) createTokens(ctx context.Context) {
	var err error
	for _, name := range []string{mona, writer, outsider} {
		_, s.tokens[name], err = api.TokenCreate(ctx, s.Mem, api.TokenParams{Name: name, Role: trigger.RoleAdmin})
		require.NoError(s.t, err)
	}
}

func (s *stage) connect() {
	if s.feed == webhooks {
		s.site.addWebhook(s.URL + hookPath)
	}
	s.apply(fmt.Sprintf(connection, s.site.connection))
	hook, err := s.Mem.Hooks().Get(s.t.Context(), tenant, "tracker")
	require.NoError(s.t, err)
	wait.Until(s.t, "the import", func() bool {
		state, err := trigger.HookStateOf(s.t.Context(), s.Mem, tenant, trigger.HookFollowID(hook.ID))
		require.NoError(s.t, err)
		return state.Follow != nil && !state.Follow.Import.EndedAt.IsZero()
	})
}

// savePolicy applies the policy's files as one. After an edit, its rules exempt another label, which no issue has.
func (s *stage) savePolicy() {
	replacements := []string{"idle: 60d", "idle: " + warnAfter.String(), "idle: 7d", "idle: " + closeAfter.String()}
	if s.edits > 0 {
		replacements = append(replacements, "labels_none: [", fmt.Sprintf("labels_none: [exempt-%d, ", s.edits))
	}
	if s.tracker == local {
		replacements = append(replacements, "issue: true", "issue: false")
	}
	whole := map[string][]object{}
	for _, text := range s.policy.files {
		var file map[string][]object
		require.NoError(s.t, yaml.Unmarshal([]byte(strings.NewReplacer(replacements...).Replace(text)), &file))
		for _, list := range []string{"bots", "triggers"} {
			for _, entry := range file[list] {
				if !slices.ContainsFunc(whole[list], func(o object) bool { return o["name"] == entry["name"] }) {
					whole[list] = append(whole[list], entry)
				}
			}
		}
	}
	text, err := yaml.Marshal(whole)
	require.NoError(s.t, err)
	s.apply(string(text))
}

func (s *stage) apply(file string) {
	secrets := []api.ApplySecret{{Env: "SECRET", Text: secret}, {Env: "SLACK_WEBHOOK", Text: "T0/B0/" + secret}, {Env: "DEPLOY_SECRET", Text: secret}}
	if s.site.token != "" {
		secrets = append(secrets, api.ApplySecret{Env: "TOKEN", Text: s.site.token})
	}
	s.call(mona, http.MethodPost, "apply", api.ApplyBody{File: file, Secrets: secrets})
}

// call makes a request that has to succeed, and returns the id in its response.
func (s *stage) call(by, method, path string, body any) (id string) {
	text, err := json.Marshal(body)
	require.NoError(s.t, err)
	got := s.Send(s.t, s.tokens[by], method, "/v1/tenants/acme/"+path, "", string(text))
	require.Less(s.t, got.Status, 300, "%s: %s", path, got.Body)
	var response struct{ ID string }
	require.NoError(s.t, json.Unmarshal([]byte(got.Body), &response))
	return response.ID
}
