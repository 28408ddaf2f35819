package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"time"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/ballast"
	"github.com/triggerd/triggerd/internal/base/replicaname"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/cli/internal/build"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/internal/cli/internal/triggersfile"
	"github.com/triggerd/triggerd/internal/cli/tracing"
	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// timingFlags are the numbers that docs/reference/configuration.md explains.
type timingFlags struct {
	Lease           time.Duration `help:"Lease of a claimed launch: after it expires, another replica takes over." default:"2m"`
	AttemptDeadline time.Duration `help:"Maximum duration of one attempt; shorter than the lease." default:"90s"`
	HTTPTimeout     time.Duration `name:"http-timeout" help:"Timeout of one request to a bot; shorter than the attempt's deadline." default:"30s"`
	RetryBase       time.Duration `help:"First back-off after a failed attempt; it doubles, with full jitter." default:"15s"`
	RetryCap        time.Duration `help:"Maximum back-off." default:"10m"`
	Grace           time.Duration `help:"How long a shutdown waits for work in flight." default:"30s"`
	ShutdownDelay   time.Duration `help:"How long a shutdown keeps serving after /readyz fails, so that a load balancer can remove the replica. --grace follows." default:"0s"`
	Poll            time.Duration `help:"How often to look for work without a notification, with jitter. An idle replica waits at least a second, unless you set less than the default." default:"200ms"`
	HoleWait        time.Duration `help:"How long the tail waits for the event of a seq before it skips that seq." default:"3s"`
	GitHubEvery     time.Duration `name:"github-every" help:"How often to poll GitHub for changes that it did not deliver. Unless it is set, connections that receive no webhooks are polled every 15s, or 4s on Gitea and Forgejo." default:"5m"`
	EventRetention  time.Duration `help:"Minimum retention of events." default:"168h"`
	RowRetention    time.Duration `name:"launch-retention" env:"TRIGGERD_LAUNCH_RETENTION" help:"Minimum retention of finished launches." default:"168h"`
	RunRetention    time.Duration `help:"The same for agents' runs. If only --launch-retention is set, that applies." default:"90d"`
	Slots           int           `help:"Maximum number of concurrent launches." default:"64"`
	TailBatch       int           `help:"Events per batch of the tail." default:"500"`
}

func (f timingFlags) timing(store time.Duration) server.Timing {
	return server.Timing{HTTPTimeout: f.HTTPTimeout, GitHubEvery: f.GitHubEvery, ShutdownDelay: f.ShutdownDelay, Timing: engine.Timing{
		Lease: f.Lease, AttemptDeadline: f.AttemptDeadline, RetryBase: f.RetryBase, RetryCap: f.RetryCap,
		Grace: f.Grace, Poll: f.Poll, HoleWait: f.HoleWait, EventRetention: f.EventRetention, RowRetention: f.RowRetention,
		Slots: f.Slots, TailBatch: f.TailBatch, StoreTimeout: store,
	}}
}

// ServeCmd is `triggerd serve`.
type ServeCmd struct {
	listenFlags
	Apply      string `help:"A triggers.yaml to apply before serving." placeholder:"FILE"`
	SignInLink bool   `help:"Print a link that signs you in as an admin, once and within ten minutes."`
	Name       string `help:"Name of this replica, recorded on the launches that it claims; generated if empty." placeholder:"NAME"`
	// BotNetworks are in addition to public addresses.
	PublicURL   string         `name:"public-url" help:"The URL at which people, GitHub and bots reach this server, with its sub-path if it has one; http://localhost:PORT if empty." placeholder:"URL"`
	BotNetworks []netip.Prefix `help:"Non-public networks that bots may be in, such as 10.1.0.0/16,127.0.0.0/8." placeholder:"CIDR"`

	MemberNetworks []netip.Prefix `help:"Non-public networks that members' bots may be in. --bot-networks does not apply to them." placeholder:"CIDR"`
	MemberLimits   string         `help:"Defaults for the member_limits that a tenant doesn't set, such as triggers=50,bots=10,runs_per_month=10000. Give all replicas the same." placeholder:"LIMITS"`
	openIDFlags
	applicationFlags
	storage.PostgresFlag
	storage.StoreFlags
	storage.LogFlags
	debugFlags
	timingFlags
	storage.AuditFlag
}

// Check validates the flags without opening the store.
func (c *ServeCmd) Check() error {
	if c.PublicURL != "" && launch.CheckURL(c.PublicURL) != nil {
		return tracker.Fieldf("--public-url", "must be an http:// or https:// URL, such as https://triggerd.example.com")
	}
	if _, err := c.openID(c.PublicURL); err != nil {
		return err
	}
	if _, err := c.application(); err != nil {
		return err
	}
	if _, err := member.ParseLimits("--member-limits", c.MemberLimits); err != nil {
		return err
	}
	return errors.Join(c.check(), c.StoreFlags.Check(), c.CheckPostgres(), c.checkDebug())
}

// Run serves until the context ends.
func (c *ServeCmd) Run(ctx context.Context, std output.Streams, parsed *kong.Context) error {
	timing := c.timing(c.StoreTimeout)
	timing.GitHubPoll = gitHubPoll(parsed)
	timing.UnmeteredPoll = min(timing.GitHubPoll, poll.UnmeteredDefault)
	runs, err := c.EffectiveRunRetention(parsed)
	if err != nil {
		return err
	}
	timing.RunRetention = runs
	if timing.AuditRetention, err = c.EntryRetention(); err != nil {
		return err
	}
	if err := timing.Validate(); err != nil {
		return err
	}
	if err := c.Check(); err != nil {
		return err
	}
	name := replicaname.OrNew(c.Name)
	logger := c.Logger(std.Err) // to which the replica adds its name itself
	log := logger.With().Str("replica", name).Logger()
	tracer := tracing.Start(ctx, tracing.Params{Version: build.Version, Instance: name, Logger: log})
	stopBy := time.Now()
	defer func() { tracer.Stop(stopBy) }() // after the replica, whose last spans it sends
	var file *triggersfile.File
	if c.Apply != "" {
		var err error
		if file, err = triggersfile.Read(c.Apply); err != nil {
			return err
		}
	}
	store, sealer, closeFn, err := c.Open(ctx, std, log)
	if err != nil {
		return err
	}
	defer closeFn()
	if err := maintenance.CheckReleases(ctx, store); err != nil {
		return err
	}
	if file != nil {
		// A secret that the file adds would make a wrong key look right.
		if err := (&seal.KeyCheck{Store: store, Sealer: sealer}).Run(ctx); errors.Is(err, seal.ErrOtherKey) {
			return fmt.Errorf("the seal key: %w", err)
		}
		if err := file.Apply(ctx, store, seal.ForCommand(ctx, store, sealer), false, std); err != nil {
			return err
		}
	}
	if _, missing := sealer.(seal.Missing); missing {
		log.Warn().Msg("NO SEAL KEY: bots can't be launched and deliveries can't be verified; set " + seal.KeyEnv + " or --seal-key-file to the key that the secrets were sealed with")
	}
	launcher := launch.New(launch.HTTPParams{Timeout: c.HTTPTimeout, UserAgent: "triggerd/" + build.Version, Networks: c.BotNetworks, MemberNetworks: c.MemberNetworks})
	defer launcher.Close()
	provider, err := c.openID(c.PublicURL)
	if err != nil {
		return err
	}
	application, err := c.application()
	if err != nil {
		return err
	}
	memberLimits, err := member.ParseLimits("--member-limits", c.MemberLimits)
	if err != nil {
		return err
	}
	var postgres pgoutbox.Database
	if c.ApplicationPostgres != "" {
		db, err := c.OpenPostgres(ctx)
		if err != nil {
			return err
		}
		defer db.Close()
		postgres = db
	}
	appHandler, closeHandler := c.OpenHandler(postgres, c.HTTPTimeout)
	defer closeHandler()
	replica, err := server.New(server.Params{
		Store: store, Sealer: sealer, Launcher: launcher, Logger: logger, Name: name, Version: build.Version, Manual: build.Manual, Timing: timing,
		Listen: c.Listen, PublicURL: c.PublicURL, Trackers: launcher.HTTP(), TLSCert: c.TLSCert, TLSKey: c.TLSKey, OpenID: provider, Tracer: tracer.Provider(),
		Application: application, MemberLimits: memberLimits, Postgres: postgres, Handler: appHandler, CannotLaunch: botcheck.IsGoBot,
	})
	if err != nil {
		return err
	}
	if c.insecure() {
		log.Warn().Msg("LISTENING WITHOUT TLS on a non-loopback address: tokens and cards are sent in plain text; use a TLS proxy or a private network")
	}
	// Before the replica, so that a start that hangs can be looked at.
	stopDebug, err := c.serveDebug(ctx, log)
	if err != nil {
		return err
	}
	defer stopDebug()
	if err := replica.Start(ctx); err != nil {
		return err
	}
	serving, stopServing := context.WithCancel(ctx)
	defer stopServing()
	go task.Restart(serving, nil, ballast.Hold)
	if c.MongoURI == "" {
		err = firstToken(ctx, store, std) // not before: it is shown only once
	} else {
		c.explainFirstToken(ctx, store, std)
	}
	var published *os.File
	if err == nil && c.MongoURI == "" && call.ConfigDir(ctx) != "" {
		var why error
		if published, why = c.publishLogin(ctx, store, replica.Addr()); why != nil {
			log.Info().Err(why).Msg("commands on this machine need a token")
		}
	}
	if err == nil && c.SignInLink {
		err = c.printSignInLink(ctx, replica, std)
	} else if err == nil {
		_ = std.Say("the web UI is at %s", cmp.Or(c.PublicURL, c.localURL(replica.Addr()))) // a hint is no reason to stop a replica
	}
	if err == nil {
		select {
		case <-ctx.Done():
		case err = <-replica.Failed():
		}
	}
	log.Info().AnErr("why", context.Cause(ctx)).Msg("stopping")
	stopBy = time.Now().Add(c.ShutdownDelay + c.Grace)
	if published != nil {
		_ = published.Close() // before the port is free for another program
	}
	replica.Stop()
	return err
}

// firstToken makes an admin's token in an embedded store that has no token yet.
func firstToken(ctx context.Context, store trigger.Store, std output.Streams) error {
	have, err := store.Tokens().Page(ctx, "", "", 1)
	if err != nil || len(have) > 0 {
		return err
	}
	_, token, err := api.TokenCreate(ctx, store, api.TokenParams{Name: "first", Role: trigger.RoleAdmin})
	if err != nil {
		return err
	}
	return std.Say("admin token, shown only once: %s", token)
}
