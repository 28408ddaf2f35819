package waitcause

// The causes that are no trigger.Reason. The API returns them in the field "wait".
const (
	Turn          Code = "turn"
	AllPaused     Code = "all_paused"
	TenantPaused  Code = "tenant_paused"
	BotPaused     Code = "bot_paused"
	CircuitOpen   Code = "circuit_open"
	Budget        Code = "daily_budget"
	DailyLimit    Code = "daily_limit"
	BotFull       Code = "bot_full"
	SlotsInDoubt  Code = "slots_in_doubt"
	Rate          Code = "rate"
	BotBusy       Code = "bot_busy"
	SameCard      Code = "same_card"
	WorkerBusy    Code = "worker_busy"
	NoWorker      Code = "no_worker"
	Person        Code = "person"
	NoPerson      Code = "no_person"
	Repository    Code = "repository"
	NoRepository  Code = "no_repository"
	BadRepository Code = "bad_repository"
	Deferred      Code = "deferred"
	Label         Code = "label"
	EarlierWork   Code = "earlier_work"
	CardResults   Code = "card_results"
	MemberPace    Code = "member_pace"
	Reactions     Code = "reactions"
	TrackerEdit   Code = "tracker_edit"
	TrackerRead   Code = "tracker_read"
	Bulk          Code = "bulk"
	Rejected      Code = "writes_rejected"
	RunnerAbsent  Code = "runner_absent"
	BlockerCycle  Code = "blocker_cycle"
)

// CardChanges is the reason of a waiting timer, and the stored cause of a pending row.
const CardChanges Code = "card_changes"

// RestorePaused is the reason of a keyed card's timer or sweep that a restore's pause holds.
const RestorePaused Code = "restore_paused"

const (
	decide        = "Release or discard the launch."
	readFirst     = "Read the card, then release or discard the launch."
	needsApproval = "needs approval to start"
)

// BurstAdvice follows a pause by the storm guard.
const BurstAdvice = "If such bursts are normal, set a higher max_per_minute"

// table has every cause. After a change, run `make docs`.
var table = []Cause{
	{
		Code: Turn, State: Pending, EndedBy: ByQueue, Answer: "pending",
		Text:   "it waits for its turn",
		More:   "It is due at {due}.",
		Bot:    "will start again soon",
		Manual: "Nothing else delays the launch. The API returns no code",
	},
	{
		Code: AllPaused, State: Pending, EndedBy: ByPerson, Badge: BadgeHeld, Answer: "launches_paused", Remedy: AtOverview,
		Text:   "all launches are paused",
		Manual: "An admin paused all launches. Run `triggerd resume --fleet`",
	},
	{
		Code: TenantPaused, State: Pending, EndedBy: ByPerson, Badge: BadgeHeld, Answer: "launches_paused", Remedy: AtOverview,
		Text:   "the tenant's launches are paused",
		More:   "{by} paused them: {note}.",
		Manual: "A person paused the tenant. `triggerd pauses` says who",
	},
	{
		Code: BotPaused, State: Pending, EndedBy: ByPerson, Badge: BadgeHeld, Answer: "launches_paused", Remedy: AtBot,
		Text:   "the bot is paused",
		More:   "{by} paused it: {note}.",
		Manual: "A person paused the bot. `triggerd pauses` says who",
	},
	{
		Code: CircuitOpen, State: Pending, EndedBy: ByClock, Badge: BadgeHeld, Answer: "launches_paused", Remedy: AtBot,
		Text:   "the bot's circuit breaker is open",
		More:   "It stays open until {until}: {note}. Resume the bot to retry now.",
		Manual: "The bot's circuit breaker is open. Resume the bot to retry now",
	},
	{
		Code: Budget, State: Pending, EndedBy: ByClock, Severity: Urgent, Remedy: AtBotSettings,
		Text:   "the bot reached its daily budget",
		More:   "That is {budget}, and today its runs reported {used}. The launch starts after midnight UTC, or when an editor raises the budget.",
		Tile:   "{bot} reached its budget",
		Manual: "The bot has reached its `daily_budget`. Raise it, or wait for midnight UTC",
	},
	{
		Code: DailyLimit, State: Pending, EndedBy: ByClock,
		Text:      "the tenant reached its daily launch limit",
		More:      "launches_per_day allows {limit}. It starts after midnight UTC, or when an admin raises the limit.",
		PlainMore: "It starts after midnight UTC, or when an admin raises the limit.",
		Manual:    "The tenant has reached `launches_per_day`. Raise it, or wait for midnight UTC",
	},
	{
		Code: BotFull, State: Pending, EndedBy: ByQueue, Remedy: AtBotSettings,
		Text:      "the bot has no free slot",
		More:      "max_running allows {limit}. It starts when a run ends, or when an editor raises max_running.",
		PlainMore: "It starts when a run ends, or when an editor allows the bot more runs at once.",
		Tile:      "{bot} has no free slot",
		Manual:    "The bot has reached [`max_running`](launch-control.md#limit-concurrent-runs-and-launches-or-require-approval)",
	},
	{
		Code: SlotsInDoubt, State: Pending, EndedBy: ByClock, Remedy: AtBot,
		Text:       "the bot may have started {launches}, so no slot is free",
		More:       "Such a launch keeps its slot after a timeout, a 502 or a 504, until it succeeds or silent_after has passed. Discard a launch to free its slot now.",
		PublicText: "the bot has no free slot",
		PlainText:  "the bot may have started earlier launches, so no slot is free",
		PlainMore:  "The bot did not respond clearly. Discard such a launch to free its slot now.",
		Tile:       "{bot} has no free slot",
		Manual:     "The bot has reached `max_running`, and some slots belong to launches with an [unclear response](../http-bots.md#responses-and-retries). The text names those launches",
	},
	{
		Code: Rate, State: Pending, EndedBy: ByQueue,
		Text:   "the bot's rate allows no request yet",
		More:   "The rate is {limit}. The launch is sent automatically.",
		Tile:   "for the rate of {bot}",
		Manual: "The bot's [`rate`](../http-bots.md#rate-limit-throttle-requests-per-second-or-minute) delays the launch",
	},
	{
		Code: BotBusy, State: Pending, EndedBy: ByQueue,
		Text:   "the bot is busy",
		More:   "The bot has asked for fewer requests. Its launches are sent about as fast as it accepts them.",
		Tile:   "{bot} is busy",
		Manual: "The bot was [busy](http-requests.md#busy-bots-429-too-many-requests), and gets its launches at a lower pace",
	},
	{
		Code: SameCard, State: Pending, EndedBy: ByQueue, Stored: true, Remedy: AtCard,
		Text:      "the bot is still working on this card",
		More:      "It starts when the launch {launch} ends. If the bot has crashed, `triggerd launches discard {launch}` ends that one now.",
		PlainMore: "It starts when that run ends. If the bot has crashed, stop that run.",
		Manual:    "The bot is still working on this card",
	},
	{
		Code: WorkerBusy, State: Pending, EndedBy: ByQueue,
		Text:   "the bot's runner is busy",
		More:   "It starts when the runner finishes another launch, or its pause after a deferred run ends.",
		Manual: "Every runner that could fetch the launch is busy",
	},
	{
		Code: NoWorker, State: Pending, EndedBy: ByRunner, Severity: Problem, Remedy: AtBot,
		Text:   "no runner is running for the bot",
		More:   "Last seen: {seen}. Start one with `triggerd bots run --bot {bot}`, or without --bot in a clone that `triggerd init` has set up.",
		Tile:   "{bot} has no runner",
		Manual: "No runner is fetching. triggerd notices a disconnect at once, and a network failure after 90 seconds",
	},
	{
		Code: Person, State: Pending, EndedBy: ByRunner, Severity: Problem, Remedy: AtBot,
		Text:   "no runner is running for {person}",
		More:   "Start one with `triggerd bots run --bot {bot} --for {person}`.",
		Manual: "No runner is running for the [person who caused the launch](runners.md#route-launches-by-person)",
	},
	{
		Code: NoPerson, State: Pending, EndedBy: ByRunner, Severity: Problem, Remedy: AtBot,
		Text:   "no person caused it, and the bot's runners are all for people",
		More:   "Start one without --for: `triggerd bots run --bot {bot}`.",
		Manual: "No person caused the launch, and all runners are for people",
	},
	{
		Code: Repository, State: Pending, EndedBy: ByRunner, Severity: Urgent, Remedy: AtBot,
		Text:   "no runner is running for the repository {repository}",
		More:   "Start `triggerd bots run` for {bot} in a clone of it.",
		Tile:   "no runner for {repository}",
		Manual: "No runner serves the launch's [repository](runners.md#route-launches-by-repository). `triggerd bots who BOT` shows what each runner serves",
	},
	{
		Code: NoRepository, State: Pending, EndedBy: ByPerson, Severity: Urgent, Remedy: AtTrigger,
		Text:      "it has no repository, and the bot's runners serve different ones",
		More:      "Set args.repository in the trigger {trigger} to one of {served}.",
		PlainMore: "Give the trigger an argument named repository, with one of them.",
		Tile:      "{bot} needs a repository",
		Manual:    "The launch has no repository, and the runners serve different ones. Set `args.repository`",
	},
	{
		Code: BadRepository, State: Pending, EndedBy: ByPerson, Severity: Urgent, Remedy: AtTrigger,
		Text:      "its args.repository names no repository",
		More:      "In the trigger {trigger}, set it to OWNER/NAME or a clone URL.",
		PlainText: "the trigger names no valid repository",
		PlainMore: "Set its argument named repository to OWNER/NAME or a clone URL.",
		Tile:      "{bot} needs a repository",
		Manual:    "`args.repository` is neither `OWNER/NAME` nor a repository's URL",
	},
	{
		Code: Deferred, State: Pending, EndedBy: ByClock, Severity: Urgent, Badge: BadgeDeferred,
		Text:      "it resumes at {due}: {text}",
		More:      "The bot deferred its run, which uses no retry. To end the launch, stop it.",
		Bot:       "will start again later",
		PlainMore: "The bot deferred its run, which uses no retry. To end the launch, stop it.",
		Manual:    "The bot deferred the run. Wait, or repair the [base branch](../pull-requests.md#when-the-base-branch-fails-the-tests) or the [runner](../agents.md#usage-limits-and-outages)",
	},
	{
		Code: Label, State: Pending, EndedBy: ByQueue, Stored: true,
		Text:       "the trigger {rival} has priority for the label {label}",
		PublicText: "another trigger has priority for the label",
		Manual:     "A trigger with a lower `rank` wants the same label",
	},
	{
		Code: EarlierWork, State: Pending, EndedBy: ByQueue, Stored: true,
		Text:   "an earlier event or action comes first",
		Manual: "An earlier event or action must be processed first",
	},
	{
		Code: CardResults, State: Pending, EndedBy: ByQueue, Stored: true,
		Text:      "other changes of the card have yet to reach the application",
		More:      "It starts when the card's due actions are applied, and the feed has delivered them. If the feed is paused, resume it. Retry or discard its failed launches.",
		PlainMore: "It starts when the application has received them.",
		Tile:      "for the card's other changes",
		Manual:    "An offered action [waits for the card's results](feed.md#offered-actions-wait-for-results)",
	},
	{
		Code: MemberPace, State: Pending, EndedBy: ByClock, Stored: true,
		Text:   "many actions have fired at once, and they apply one after the other",
		Manual: "Members' actions are [paced](members.md#restrictions)",
	},
	{
		Code: Reactions, State: Pending, EndedBy: ByClock, Stored: true,
		Text:   "other triggers may still react to the issue's latest change",
		Manual: "Before an issue is closed, other triggers get time to react to its latest change",
	},
	{
		Code: TrackerEdit, State: Pending, EndedBy: ByClock, Stored: true,
		Text:   "the rest of an edit on the tracker may still arrive",
		Manual: "The rest of an edit on the tracker may still arrive",
	},
	{
		Code: TrackerRead, State: Pending, EndedBy: ByTracker, Stored: true,
		Text:   "the issue can't be read from its tracker yet",
		More:   "The tracker is busy or failing. The read is retried automatically.",
		Manual: "A check must read the issue, and the tracker is busy or failing",
	},
	{
		Code: Bulk, State: Pending, EndedBy: ByClock,
		Text:   "it is one of many cards",
		More:   "Bulk work comes after other work, at the pace that the tracker or bot allows.",
		Manual: "The launch is [bulk work](bulk-work.md#what-is-bulk-work), which is paced",
	},
	{
		Code: Rejected, State: Pending, EndedBy: ByTracker,
		Text:   "the tracker rejects the writes of the card's connection",
		More:   "Bulk actions wait until a write succeeds. One more issue is tried every {every}. The latest error: {error}.",
		Manual: "The tracker rejects every write, so bulk actions wait",
	},
	{
		Code: RunnerAbsent, State: Running, EndedBy: ByRunner, Answer: "running",
		Text:   "its runner has stopped reporting",
		More:   "Restart the runner to continue. A stop ends the run at once.",
		Bot:    "is waiting",
		Manual: "The runner has stopped reporting. Restart the runner, or stop the run",
	},
	{
		Code: "not_due", State: Waiting, EndedBy: ByClock, Answer: "not_due",
		Text:   "it is due at {due}",
		More:   "The conditions must hold until then without a break. Release the launch to start it now.",
		Manual: "The conditions have not held [long enough](../time.md#wait-for-time). `not_before` is the due time",
	},
	{
		Code: CardChanges, State: Waiting, EndedBy: ByCard, Stored: true, Remedy: AtCard,
		Text:   "the card has changes that triggerd has yet to apply",
		More:   "The trigger checks the card again once they are applied. After a restart, triggerd also allows 30 seconds for such changes to arrive.",
		Tile:   "for the card's changes",
		Manual: "A timer or a sweep [waits for its card's changes](card-changes.md#timers-wait-for-changes), or lets [senders catch up](card-changes.md#senders-get-time-to-catch-up). A sweep's launch, or a delayed one, stays `pending`",
	},
	{
		Code: RestorePaused, State: Waiting, EndedBy: ByPerson, Remedy: AtOverview,
		Text:      "timers are paused after a restore",
		More:      "Have the application import its cards, then run `triggerd resume --fleet`. The trigger then checks the card again.",
		PlainMore: "The trigger checks the card again when the pause ends.",
		Tile:      "for the end of a restore",
		Manual:    "A [restore's pause](restores.md#timers-after-a-restore) holds the timers and sweeps of keyed cards. Import the cards, and run `triggerd resume --fleet`",
	},
	{
		Code: "order", State: Waiting, EndedBy: ByQueue, Remedy: AtEarlierLaunch,
		Text:      "{behind} must be sent first",
		More:      "The trigger sends its launches in order. Discard that launch, or release this one to send it out of order.",
		Bot:       "is waiting for an earlier launch",
		PlainText: "an earlier launch must be sent first",
		PlainMore: "The trigger sends its launches in order. Start this one now to send it out of order.",
		Tile:      "for an earlier launch",
		Manual:    "An [earlier launch](launch-control.md#send-launches-in-order) must be sent first. `behind` names that launch",
	},
	{
		Code: "blocked", State: Waiting, EndedBy: ByCard, LeavesLine: true, Answer: "blocked", Remedy: AtCard,
		Text:   "the card is blocked{by_blockers}",
		More:   "It starts when all blockers are finished or deleted. Release the launch to start it anyway.",
		Bot:    "is waiting for the card's blockers",
		Tile:   "for {blockers}",
		Manual: "The card has unfinished [blockers](launch-control.md#wait-for-blockers)",
	},
	{
		Code: BlockerCycle, State: Waiting, EndedBy: ByPerson, Answer: "blocked", Remedy: AtCard,
		Text:   "the card is blocked by {blockers}, and the blockers form a cycle: {cycle}",
		More:   "Remove one of these blockers, or release the launch to start it anyway.",
		Tile:   "for {blockers}, in a cycle",
		Manual: "The launch is `blocked`, and the blockers form a cycle. Remove one blocker",
	},
	{
		Code: "unconnected", State: Waiting, EndedBy: ByPerson, LeavesLine: true, Remedy: AtConnections,
		Text:   "the card's tracker has no connection",
		More:   "Connect the tracker again, or delete the card. Release the launch to start it anyway.",
		Tile:   "for a connection to its tracker",
		Manual: "The card's tracker has [no connection](../trackers.md#cards-without-a-connection)",
	},
	{
		Code: "unwarned", State: Waiting, EndedBy: ByTracker, LeavesLine: true, Remedy: AtCard,
		Text:   "the issue lacks its warning: the required label, or the comment that came with it",
		More:   "Retry the failed write, or remove the label from the card. Release the launch to close the issue anyway.",
		Tile:   "for its warning to reach the issue",
		Manual: "The action would close an issue that lacks its [warning](closing.md#the-warning)",
	},
	{
		Code: "answered", State: Waiting, EndedBy: ByPerson, LeavesLine: true, Remedy: AtCard,
		Text:   "somebody has answered the warning, and the trigger that removes its label is paused or has yet to act",
		More:   "Resume that trigger, release its held action, or remove the label from the card. Release this launch to close the issue despite the known answers.",
		Tile:   "because its warning was answered",
		Manual: "The warning was [answered](closing.md#answers-to-a-warning), and its label has yet to be removed",
	},
	{
		Code: "issue_open", State: Waiting, EndedBy: ByTracker, LeavesLine: true, Remedy: AtCard,
		Text:   "the card is finished, but its issue is still open",
		More:   "Close the issue, or retry its failed write. Release the launch to lock the open issue.",
		Tile:   "for the issue to close",
		Manual: "The action would lock an issue that is still open",
	},
	{
		Code: "paused", State: Held, EndedBy: ByPerson, Answer: "held_by_pause", Remedy: AtTrigger,
		Text:   "the trigger is paused",
		More:   "{paused_by} paused it: {paused_why}. The launch starts when the trigger is resumed.",
		Manual: "The trigger is paused. Resume it",
	},
	{
		Code: "storm", State: Held, EndedBy: ByPerson, Answer: "held_by_storm_guard", Remedy: AtTrigger,
		Text:      "the trigger fired too often",
		More:      "The storm guard paused it: {paused_why}. Release or discard its held launches. " + BurstAdvice + ".",
		PlainMore: "Resume the trigger, and release or discard its held launches.",
		Manual:    "The [storm guard](launch-control.md#storm-guard) paused the trigger",
	},
	{
		Code: "disabled", State: Held, EndedBy: ByPerson, LeavesLine: true, Answer: "held_one_shot",
		Text:   "the trigger was disabled after it consumed the label",
		More:   "The label is {labels}. " + decide,
		Manual: "The trigger is disabled, and the launch has consumed its label or a person has retried it. Or a policy dropped the trigger",
	},
	{
		Code: "deleted", State: Held, EndedBy: ByPerson, LeavesLine: true, Answer: "held_one_shot",
		Text:   "the trigger was deleted after it consumed the label",
		More:   "The label is {labels}. " + decide,
		Manual: "The trigger was deleted, and the launch has consumed its label or a person has retried it",
	},
	{
		Code: "changed", State: Held, EndedBy: ByPerson, LeavesLine: true, Answer: "held_one_shot",
		Text:   "the card no longer matches, and the label is consumed",
		More:   "The label is {labels}. " + decide,
		Manual: "The trigger no longer matches, and the launch has consumed its label or a person has retried it",
	},
	{
		Code: "bot_deleted", State: Held, EndedBy: ByPerson, LeavesLine: true, Answer: "held_by_pause",
		Text:   "its bot was deleted",
		More:   rerunElsewhere,
		Manual: "The launch's bot was deleted, and may have received the launch, or the trigger was deleted too",
	},
	{
		Code: "no_body", State: Held, EndedBy: ByPerson, LeavesLine: true, Answer: "held_by_pause",
		Text:   "its request is not stored, and the trigger was deleted or names another bot",
		More:   rerunElsewhere,
		Manual: "The launch's body is not stored, and the trigger was deleted or names another bot",
	},
	{
		Code: "approval", State: Held, EndedBy: ByApproval, LeavesLine: true, Badge: BadgeApproval, Answer: "needs_approval",
		Text:   "the trigger requires approval for each launch",
		More:   decide,
		Bot:    needsApproval,
		Tile:   "{bot}",
		Manual: "The trigger requires approval",
	},
	{
		Code: "outsider", State: Held, EndedBy: ByApproval, LeavesLine: true, Answer: "outsider",
		Text:   "an outsider fired the trigger or wrote the card",
		More:   "{outsider} " + readFirst,
		Bot:    needsApproval,
		Manual: "An [outsider](../outsiders.md) caused the event, or wrote a text that nobody has approved",
	},
	{
		Code: "outsider_edit", State: Held, EndedBy: ByApproval, LeavesLine: true, Answer: "outsider_edit",
		Text:   "an outsider edited the title or body",
		More:   readFirst,
		Bot:    needsApproval,
		Manual: "An outsider edited the title or body after its approval",
	},
	{
		Code: "not_planned", State: Held, EndedBy: ByApproval, LeavesLine: true, Answer: "blocked",
		Text:   "a blocker was closed as not planned",
		More:   "The card may depend on work that was never done. " + decide,
		Bot:    needsApproval + ": a blocker was closed as not planned",
		Manual: "A blocker was closed as not planned",
	},
	{
		Code: "rounds", State: Held, EndedBy: ByApproval, LeavesLine: true, Answer: "rounds",
		Text:   "the bot has used up its rounds without a person's comment or review",
		More:   "The limit is {rounds} in a row. Release the launch for as many more, or review the pull request.",
		Bot:    needsApproval + ": it has used up its rounds without a person's comment or review",
		Manual: "The bot has used up its `rounds`",
	},
	{
		Code: "card_limit", State: Held, EndedBy: ByApproval, LeavesLine: true, Answer: "card_limit",
		Text:      "the trigger reached its daily limit for this card (max_per_card)",
		More:      "The limit is {per_card}. " + decide,
		Bot:       needsApproval + ": its trigger reached the daily limit for one card (max_per_card)",
		PlainText: "the trigger reached its daily limit for this card",
		PlainMore: decide,
		Manual:    "The card has reached `max_per_card`",
	},
}

const rerunElsewhere = "If the trigger names another bot, a release runs the launch there, although the former bot may have received it. Otherwise, discard the launch."
