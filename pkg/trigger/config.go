package trigger

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/format1"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Tenant owns boards, cards and everything else. Nothing crosses tenants.
type Tenant struct {
	ID        string    `json:"id"`
	Name      string    `json:"name"`
	Revision  int64     `json:"revision"`
	UpdatedAt time.Time `json:"updated_at"`
	// LaunchesPerDay is the most launches of a day, in UTC; 0 if there is no limit (W13, limits).
	LaunchesPerDay int `json:"launches_per_day,omitempty"`
	// MemberLimits has the limits that an admin has set. The server has defaults for the others.
	MemberLimits MemberLimits `json:"member_limits,omitempty,omitzero"`
	// Postgres is set once an application's PostgreSQL has fed the tenant. Its keyed cards' timers then wait for that database.
	Postgres bool `json:"postgres,omitempty"`
	// Offers is the digest of the offered actions that the tenant has got from PostgreSQL. It is empty unless a link or an
	// import has provisioned the tenant.
	Offers string `json:"offers,omitempty"`
	// DeletingAt is when the deletion of the tenant began; zero if it did not.
	DeletingAt time.Time `json:"deleting_at,omitempty,omitzero"`
	// ReapUntil is the end of the lease of the replica that deletes the tenant.
	ReapUntil time.Time `json:"reap_until,omitempty,omitzero"`
}

// ReplayClass says whether a launch may be sent to the bot twice (W8, unsafe bots).
type ReplayClass string

const (
	// ReplaySafe bots ignore a second launch with the same idempotency key. If an
	// answer is lost, the launch is sent again.
	ReplaySafe ReplayClass = "safe"
	// ReplayUnsafe bots would start twice. If an answer is lost, an operator decides.
	ReplayUnsafe ReplayClass = "unsafe"
)

// Bot is an agent that subscriptions launch.
type Bot struct {
	TenantID string `json:"tenant_id"`
	ID       string `json:"id"`
	BotSpec  `bson:",inline"`
	// Secret signs the launches, or stands in them.
	Secret Sealed `json:"secret"`
	// NextSecret is set while the secret is rotated. It signs the launches too, and
	// replaces Secret at the end (ADR 13).
	NextSecret Sealed `json:"next_secret,omitempty"`
	// RotatingSince is when NextSecret was set.
	RotatingSince time.Time `json:"rotating_since,omitempty,omitzero"`
	Revision      int64     `json:"revision"`
	UpdatedAt     time.Time `json:"updated_at"`
	// ChangedBy is who last saved a members' bot. It is empty up to version 0.10.0.
	ChangedBy string `json:"changed_by,omitempty"`
}

// BotKind says how a bot is launched.
type BotKind string

// The kinds of bots. Package launch has a file for each.
const (
	// BotHTTP bots get a signed request, by default a POST.
	BotHTTP BotKind = "http"
	// BotGitHub bots are workflows of GitHub Actions.
	BotGitHub BotKind = "github"
	// BotPull bots fetch their launches, so they need no address (EffectWorker.Fetch).
	BotPull BotKind = "pull"
	// BotSlack bots are channels that get a message.
	BotSlack BotKind = "slack"
	// BotEcho bots are for practice: they run inside triggerd for some seconds.
	BotEcho BotKind = "echo"
	// BotAMQP bots read their launches from a message broker.
	BotAMQP BotKind = "amqp"
)

// BotSpec is what people set of a bot (docs/bots.md).
type BotSpec struct {
	Kind   BotKind     `json:"kind,omitempty" zero:"http" enum:"http,slack,github,pull,echo,amqp" doc:"how the bot is launched. http: with an HTTP request; slack: a message to a channel; github: a GitHub Actions workflow; pull: the bot fetches its launches and needs no URL; echo: a built-in practice bot that says hello; amqp: a message to a broker, such as RabbitMQ"`
	Method string      `json:"method,omitempty" maxLength:"16" doc:"with the kind http: POST (the default), PUT, PATCH, DELETE or GET. GET and DELETE send no body unless body is set"`
	URL    string      `json:"url,omitempty" maxLength:"2048" private:"true" doc:"an http or https URL; for the kind amqp, amqp://USER@HOST/VHOST or amqps://…, with the password as the secret. ${secret} is replaced with the bot's secret. For the kind http, the path and the query may have expressions in ${…}. A path or query that may contain a token is shown as /***; send that back to keep it"`
	Replay ReplayClass `json:"replay,omitempty" zero:"safe" enum:"safe,unsafe" doc:"safe: the bot ignores a second launch with the same idempotency key; unsafe: it would start twice, as bots of the kind github always do"`
	// Handler bots have no address of their own (W40, tickets).
	Handler bool `json:"handler,omitempty" doc:"with the kind http, in place of url and secret: launches go to the server's --application-handler, as tickets through the application's PostgreSQL"`
	// Headers have only ASCII letters, digits, - and _ in their names, so that a store can have
	// these as the names of fields.
	Headers map[string]string `json:"headers,omitempty" maxProperties:"50" doc:"custom request headers. ${secret} in a value is replaced with the bot's secret; launches are then not signed"`
	Body    Template          `json:"body,omitempty" private:"true" doc:"a custom request body, for services that expect their own format: JSON or a string. Expressions in ${…} are evaluated"`
	Answer  BotAnswer         `json:"answer,omitempty,omitzero" doc:"how to interpret the service's responses"`
	// RetryFor is a number and a unit. Go's durations have no days.
	RetryFor string `json:"retry_for,omitempty" zero:"24h" doc:"how long a failing launch is retried; it gets at least five attempts. A feed's launch is retried until it succeeds"`
	Rate     string `json:"rate,omitempty" maxLength:"63" doc:"with the kind http: the most requests per s, m or h, across all replicas, such as 300/m. Further launches wait"`
	// Record is ignored by replicas that don't know it, which record nothing.
	Record *bool `json:"record,omitempty" zero:"true" doc:"with the kind http or slack: launches keep the beginning of each request and response, without secrets"`
	// Names is ignored by replicas that don't know it, which send no names.
	Names bool `json:"names,omitempty" doc:"with the kind http and the default body: the body also has names, with the card's link and the display names of the card, its board, and the body's columns, labels and people"`

	Reports     bool   `json:"reports,omitempty" doc:"the bot reports the progress and result of its runs, so that lost runs are detected"`
	SilentAfter string `json:"silent_after,omitempty" zero:"30m" doc:"with reports, or a GitHub workflow: how long a run may be silent before it counts as lost"`
	RunningMax  int    `json:"max_running,omitempty" zero:"10" minimum:"1" maximum:"1000" doc:"with reports, or a GitHub workflow: the maximum number of concurrent runs; other launches wait"`
	StopURL     string `json:"stop_url,omitempty" maxLength:"2048" private:"true" doc:"with reports: a URL that receives a signed POST when a person stops a run"`
	// MaxDuration and RetryRuns are ignored by replicas that don't know them: a run then has no limit,
	// and its failure is final.
	MaxDuration string `json:"max_duration,omitempty" maxLength:"63" doc:"with reports, or a GitHub workflow: how long a run may take, without its waits for an answer, such as 2h. A longer run is stopped and fails"`
	RetryRuns   int    `json:"retry_runs,omitempty" minimum:"0" maximum:"10" doc:"with reports, or a GitHub workflow: how often a failed or lost run is started again; by default never"`
	// DailyBudget is ignored by replicas that don't know it.
	DailyBudget Budget `json:"daily_budget,omitempty,omitzero" doc:"with reports: once runs have used this much in a day (UTC), new launches wait"`
	// Route is ignored by replicas that don't know it: any instance then gets any launch.
	Route Route `json:"route,omitempty" zero:"any" enum:"any,actor" doc:"with the kind pull: who gets a launch while no worker runs for the person who caused it. any: a worker that is not for a person; actor: the launch waits"`
	// ForMembers is checked before each attempt (T13, members).
	ForMembers bool `json:"for_members,omitempty" doc:"members' triggers may launch the bot, with their own args. Not for a feed's bot, or one whose url or unescaped body takes args"`
	// Title, Inputs and NeedsCard describe an action that an application offers. A members' bot has only a Title.
	Title  string     `json:"title,omitempty" maxLength:"100" doc:"what the rule editor calls the bot among the actions, such as Create a card. For a members' bot, the name that members read"`
	Inputs []BotInput `json:"inputs,omitempty" maxItems:"20" doc:"the args that the bot takes. The rule editor has a field for each, and a member's trigger can have no others"`
	// NeedsCard is nil for the default (Bot.ActsOnCard).
	NeedsCard *bool `json:"needs_card,omitempty" doc:"the action applies to the trigger's card, so a schedule without cards can't launch it. By default true for an offered action without inputs"`
	// May is nil for the default (Allows).
	May []Right `json:"may,omitempty" maxItems:"5" enum:"read,move,comment,label,none" doc:"what a run may do to its own card, with its report URL as the token. By default read, move and comment for the kind pull, and otherwise nothing. An empty list is stored as none"`

	GitHub GitHubSpec `json:"github,omitempty,omitzero" doc:"the workflow that a bot of the kind github starts"`
	AMQP   AMQPSpec   `json:"amqp,omitempty,omitzero" doc:"where a bot of the kind amqp publishes its launches"`
}

// AMQPSpec says where in a broker a bot's launches are published.
type AMQPSpec struct {
	Exchange   string `json:"exchange,omitempty" maxLength:"255" doc:"the exchange; without one, the message goes to the queue that routing_key names"`
	RoutingKey string `json:"routing_key,omitempty" maxLength:"255" doc:"the routing key"`
}

// GitHubSpec says which workflow of GitHub Actions a bot is.
type GitHubSpec struct {
	Repository string `json:"repository" maxLength:"255" doc:"the repository, such as octo/hello, or its URL"`
	Workflow   string `json:"workflow,omitempty" maxLength:"255" pattern:"^[A-Za-z0-9._-]+\\.ya?ml$" patternDescription:"the name of a file in .github/workflows, such as implement.yml" doc:"the file of a workflow with workflow_dispatch, such as implement.yml. Its inputs are the trigger's args"`
	Ref        string `json:"ref,omitempty" maxLength:"255" doc:"the branch or tag on which the workflow runs, such as main"`
	IDInput    string `json:"id_input,omitempty" maxLength:"255" doc:"the workflow input that receives the launch's id. With the id in its run-name, triggerd finds the run even if GitHub's response is lost"`
	Event      string `json:"event,omitempty" maxLength:"100" doc:"instead of workflow: the type of a repository_dispatch event, which starts the workflows that listen for it"`
}

// BotAnswer says how to read the HTTP answers of a bot. Its texts are CEL expressions over
// `status` and `answer`.
type BotAnswer struct {
	Accepted string `json:"accepted,omitempty" maxLength:"4096" format:"multiline" doc:"a CEL expression: whether a response with 2xx or one of statuses means that the service accepted the launch; by default it does"`
	RunID    string `json:"run_id,omitempty" maxLength:"4096" format:"multiline" doc:"a CEL expression for the run's id; by default the response's run_id"`
	RunURL   string `json:"run_url,omitempty" maxLength:"4096" format:"multiline" doc:"a CEL expression for the run's URL; by default the response's url"`
	// Statuses is a pointer, so that BotAnswer is comparable.
	Statuses *[]int `json:"statuses,omitempty" nullable:"false" maxItems:"50" doc:"further HTTP statuses that count like 2xx, such as 302 or 409: any 3xx or 4xx except 401, 403, 408, 425 and 429. No redirect is followed"`
}

// Unsafe reports whether a second request would start the bot twice (W8, unsafe bots).
func (s *BotSpec) Unsafe() bool { return s.Replay == ReplayUnsafe || s.Kind == BotGitHub }

// retryForDefault is the default of BotSpec.RetryFor.
const retryForDefault = 24 * time.Hour

// RetriesFor returns how long a launch that fails is tried again.
func (s *BotSpec) RetriesFor() time.Duration {
	return Duration(s.RetryFor, retryForDefault)
}

// Duration parses a duration that was validated when it was saved. An invalid one is 0.
func Duration(text string, byDefault time.Duration) time.Duration {
	if text == "" {
		return byDefault
	}
	d, _ := duration.Parse(text)
	return d
}

// The defaults of BotSpec.SilentAfter and RunningMax.
const (
	silentForDefault  = 30 * time.Minute
	maxRunningDefault = 10
)

// SilentFor returns how long a run may be silent.
func (s *BotSpec) SilentFor() time.Duration { return Duration(s.SilentAfter, silentForDefault) }

// Followed reports whether triggerd asks how the bot's runs go, because the bot does not report.
// GitHub does not say which runs an event has started.
func (s *BotSpec) Followed() bool {
	return s.Kind == BotGitHub && s.GitHub.Event == "" || s.Kind == BotEcho
}

// ReadsReplies reports whether replies can reach the bot's runs. A workflow that waits is
// continued on GitHub.
func (s *BotSpec) ReadsReplies() bool { return s.Kind != BotGitHub || !s.Followed() }

// Findable reports whether triggerd can find the run of a launch whose answer was lost: by the
// launch's id in its name.
func (s *BotSpec) Findable() bool {
	return s.Kind == BotGitHub && (s.GitHub.Event != "" || s.GitHub.IDInput != "")
}

// Stoppable reports whether the bot can be told to stop a run without waiting for its report.
func (s *BotSpec) Stoppable() bool {
	return s.StopURL != "" || s.Followed() && s.Kind != BotEcho
}

// KnowsRuns reports whether triggerd learns how the bot's runs go and end.
func (s *BotSpec) KnowsRuns() bool { return s.Reports || s.Followed() || s.Kind == BotPull }

// MaxRunning returns how many runs of the bot may go on at once; 0 if there is no limit, because
// it is unknown when runs end.
func (s *BotSpec) MaxRunning() int {
	if !s.KnowsRuns() {
		return 0
	}
	return cmp.Or(s.RunningMax, maxRunningDefault)
}

// Name returns the bot's name.
func (b *Bot) Name() string { return tracker.NameOf(b.ID) }

// Hook receives webhooks for a board.
type Hook struct {
	TenantID string `json:"tenant_id"`
	ID       string `json:"id"`
	HookSpec `bson:",inline"`
	// Secret is the key that deliveries are signed with. While it is rotated,
	// NextSecret is accepted too.
	Secret        Sealed    `json:"secret"`
	NextSecret    Sealed    `json:"next_secret,omitempty"`
	RotatingSince time.Time `json:"rotating_since,omitempty,omitzero"`
	// Token is how triggerd signs in at GitHub: a token, or the private key of the GitHub App
	// AppID. Without one it only listens.
	Token Sealed `json:"token,omitempty"`
	// Credential is the token for another tracker. It has its own field, because older versions send
	// Token to GitHub's API.
	Credential Sealed    `json:"credential,omitempty"`
	Revision   int64     `json:"revision"`
	UpdatedAt  time.Time `json:"updated_at"`
}

// HookSpec is what people set of a hook (docs/github-webhooks.md).
type HookSpec struct {
	Provider string      `json:"provider" minLength:"1" doc:"where the webhooks come from, such as github; webhook turns any system's requests into custom events"`
	BoardID  string      `json:"board" required:"false" ref:"board" doc:"the board that receives the cards. Required, except with provider webhook"`
	Columns  HookColumns `json:"columns" required:"false" doc:"columns of that board. Required with it"`

	Repositories []string   `json:"repositories,omitempty" maxItems:"1000" doc:"the repositories whose issues become cards, such as octo/hello, or octo/* for all of an owner's. By default, every repository that sends webhooks here; with a project, only the issues on it"`
	PullRequests bool       `json:"pull_requests,omitempty" doc:"pull requests become cards, too"`
	Comments     *bool      `json:"comments,omitempty" doc:"the issues' comments appear on the cards, fire card.commented, and answer questions. If omitted, true for a new connection to a tracker or Slack, and otherwise unchanged"`
	Commands     *bool      `json:"commands,omitempty" doc:"trusted people can comment /triggerd why, stop, approve or retry. If omitted, true for a new connection to a tracker other than Jira, and otherwise unchanged"`
	Blockers     *bool      `json:"blockers,omitempty" doc:"the issues that block an issue on the tracker become its card's blockers. If omitted, true for a new connection to a tracker other than Jira, and otherwise unchanged"`
	Payload      bool       `json:"payload,omitempty" doc:"an event that a webhook caused has that webhook's JSON as event.data"`
	Project      string     `json:"project,omitempty" maxLength:"255" doc:"the URL of a GitHub project that the board follows: its statuses are the columns. It needs a token"`
	AppID        int64      `json:"app_id,omitempty" minimum:"1" doc:"the id of a GitHub App, whose private key is the token"`
	Server       string     `json:"server,omitempty" zero:"https://github.com" maxLength:"2048" doc:"the URL of the tracker, such as a GitHub Enterprise Server. With auth slack and a token, that of Slack; by default https://slack.com"`
	Writes       HookWrites `json:"writes,omitempty,omitzero" doc:"what triggerd writes to the tracker, if it has a token"`

	LinkPullRequests bool `json:"link_pull_requests,omitempty" doc:"link a pull request to the card of each issue that it closes, and to the card of a run that reports it. Its reviews, checks and merge are then events of those cards"`

	ImportClosed bool `json:"import_closed,omitempty" doc:"GitHub, Gitea and Forgejo, with a token: closed items that are not locked become cards, too. Until a person changes such a card, only sweeps that lock see it"`

	IncludeRestricted bool `json:"include_restricted,omitempty" doc:"Jira: issues with a security level and internal notes reach the board. With auth slack: every event is stored. All viewers of the tenant can then read them"`

	Attribution *bool `json:"attribution,omitempty" zero:"true" doc:"an action's comment begins with a line that names its trigger"`

	ReviewBots   []string `json:"review_bots,omitempty" maxItems:"100" doc:"logins whose reviews reach the prompt as machine text, and start nothing"`
	IgnoreChecks []string `json:"ignore_checks,omitempty" maxItems:"100" doc:"names of checks or workflows that don't count; * matches any text"`

	StatusLabels string   `json:"status_labels,omitempty" maxLength:"63" doc:"Gitea and Forgejo: the scope of the exclusive labels that stand for the columns, such as status for status/ready"`
	BotAccounts  []string `json:"bot_accounts,omitempty" maxItems:"100" doc:"logins whose changes and comments count as a bot's. Not for GitHub, which marks its bots"`

	Auth       HookAuth  `json:"auth,omitempty" zero:"standard" enum:"standard,hmac,bearer,slack" doc:"provider webhook: how requests are authenticated. standard: Standard Webhooks; hmac: an HMAC-SHA256 of the body; bearer: the secret itself; slack: Slack's signature"`
	AuthHeader string    `json:"auth_header,omitempty" maxLength:"100" doc:"the header that has the HMAC or the token; by default X-Hub-Signature-256 or Authorization"`
	Event      HookEvent `json:"event,omitempty,omitzero" doc:"provider webhook: the custom event that a request stands for"`
}

// GitHubServer is the server of hooks that name no other.
const GitHubServer = "https://github.com"

// ServerURL returns the address of the hook's GitHub.
func (s *HookSpec) ServerURL() string { return strings.TrimRight(cmp.Or(s.Server, GitHubServer), "/") }

// Follows reports whether each issue of a repository gets a card. The issues on the hook's project
// get one, too.
func (s *HookSpec) Follows(repository string) bool {
	if len(s.Repositories) == 0 {
		return s.Project == "" && s.AppID == 0 // anybody can install a GitHub App
	}
	owner, _, _ := strings.Cut(repository, "/")
	all := owner + "/*"
	return slices.ContainsFunc(s.Repositories, func(r string) bool {
		return strings.EqualFold(r, repository) || strings.EqualFold(r, all)
	})
}

// Owns reports whether the issues of a repository can have cards: it is on the hook's list, or of the
// owner of its project. People put issues of others on their projects, too, where strangers set labels.
func (s *HookSpec) Owns(repository string) bool {
	owner, _, _ := strings.Cut(repository, "/")
	return s.Follows(repository) || owner != "" && strings.EqualFold(owner, s.ProjectOwner())
}

// ProjectOwner returns the organization or person whose project the hook follows; "" if there is none.
func (s *HookSpec) ProjectOwner() string {
	if parts := strings.Split(s.Project, "/"); len(parts) > 4 {
		return parts[4] // https://github.com/orgs/octo/projects/5
	}
	return ""
}

// Owners returns the owners of the hook's project and repositories, each once.
func (s *HookSpec) Owners() (all []string) {
	add := func(owner string) {
		if owner != "" && !slices.ContainsFunc(all, func(have string) bool { return strings.EqualFold(have, owner) }) {
			all = append(all, owner)
		}
	}
	add(s.ProjectOwner())
	for _, r := range s.Repositories {
		owner, _, _ := strings.Cut(r, "/")
		add(owner)
	}
	return all
}

// HasOwner reports whether an owner is one of the Owners.
func (s *HookSpec) HasOwner(owner string) bool {
	return slices.ContainsFunc(s.Owners(), func(have string) bool { return strings.EqualFold(have, owner) })
}

// OmitsAttribution reports whether the event's comment is posted without the line that names its author.
func (s *HookSpec) OmitsAttribution(e *Event) bool {
	off := s.Attribution != nil && !*s.Attribution
	return off && e.Action != nil && s.Writes.PostsComment(e)
}

// HookWrites says what triggerd writes to GitHub.
type HookWrites struct {
	Moves     string `json:"moves,omitempty" zero:"on" enum:"on,off" doc:"moving a card here changes its status on the project, or closes or reopens the issue"`
	Labels    string `json:"labels,omitempty" zero:"on" enum:"on,off" doc:"labels that are added or removed here, or consumed by a trigger"`
	Comments  string `json:"comments,omitempty" zero:"on" enum:"on,off" doc:"one comment for each launch, updated with its progress, and the comments of actions and runs"`
	Assignees string `json:"assignees,omitempty" zero:"on" enum:"on,off" doc:"assignees that an action adds or removes"`
	Checks    string `json:"checks,omitempty" zero:"off" enum:"on,off" doc:"a check run for each launch on the latest commit of a pull request. It needs a GitHub App"`

	ClosePullRequests string `json:"close_pull_requests,omitempty" zero:"off" enum:"on,off" doc:"moving a pull request's card closes or reopens the pull request. A trigger also needs on.cards: pull_requests or all"`
}

// On and Off are the values of HookWrites.
const (
	On  = "on"
	Off = "off"
)

// Tells reports whether launches are told.
func (w HookWrites) Tells() bool { return w.Comments != Off || w.Checks == On }

// PostsComment reports whether the event has a comment to write. People's comments stay on the card.
func (w HookWrites) PostsComment(e *Event) bool {
	return w.Comments != Off && e.Comment != nil && (e.Action != nil || e.ByRun != "")
}

// PostsAssignees reports whether the event has a change of assignees to write.
func (w HookWrites) PostsAssignees(e *Event) bool {
	return w.Assignees != Off && e.Action != nil && e.Before != nil && !slices.Equal(e.Before.Assignees, e.After.Assignees)
}

// Serves reports whether the hook may write to an issue: it is on the hook's server, and Owns its
// repository.
func (s *HookSpec) Serves(issue *tracker.External) bool {
	return s.IsOn(issue.URL) && s.Owns(issue.Repo)
}

// IsOn reports whether an address is on the hook's server.
func (s *HookSpec) IsOn(link string) bool { return address.IsOn(s.ServerURL(), link) }

// HostOf returns the host of a web address, in lower case; "" if it is none.
func HostOf(link string) string { return address.Host(link) }

// HookColumns are the columns of a hook's board for open and closed issues.
type HookColumns struct {
	Open   string `json:"open" doc:"the column for open issues"`
	Closed string `json:"closed" doc:"the column for closed issues. Saving makes it terminal"`

	NotPlanned string `json:"not_planned,omitempty" doc:"a second terminal column, for issues that are closed as not planned or as duplicates, and pull requests that are closed without a merge. A new connection takes the board's column Dropped or Canceled, and a file that omits the field keeps it"`
}

// Name returns the hook's name.
func (h *Hook) Name() string { return tracker.NameOf(h.ID) }

// Sealed is an encrypted secret. Only a Sealer can decrypt it.
type Sealed string

// String returns "[sealed]", to keep the ciphertext out of logs.
func (Sealed) String() string { return "[sealed]" }

// Sealer encrypts and decrypts secrets. owner is BotOwner or HookOwner: Open fails
// for another owner than the one given to Seal, so that a secret can't be copied to
// another bot. Both methods must be safe for concurrent use.
type Sealer interface {
	Seal(owner string, secret []byte) (Sealed, error)
	Open(owner string, sealed Sealed) ([]byte, error)
}

// BotOwner returns the owner of a bot's secret, for a Sealer.
func BotOwner(tenantID, id string) string { return tenantID + "/bot/" + format1.Key(id) }

// HookOwner returns the owner of a hook's secret, for a Sealer.
func HookOwner(tenantID, id string) string { return tenantID + "/hook/" + format1.Key(id) }
