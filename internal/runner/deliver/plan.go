package deliver

// The functions of this file decide what a round does. They are pure: observe.go collects their input, and the
// other files apply their result.

// lastRun is how the run ended whose work the worktree holds, and how this launch relates to it.
type lastRun struct {
	// stopped is set if a person has stopped it, and finished if only its publishing has failed.
	stopped, finished bool
	// sameLaunch is set if this run is its retry, and asked if a person has started this launch on purpose.
	sameLaunch, asked bool
}

// inheritance is what a run does with the work that it finds.
type inheritance int

const (
	// adoptWork makes it this run's, so that a stop withdraws it too.
	adoptWork inheritance = iota
	// buildOnWork leaves it to be published, whatever happens to this run.
	buildOnWork
	resumeStoppedWork
	setStoppedWorkAside
)

func planInheritance(last lastRun) inheritance {
	wanted := last.sameLaunch || last.asked
	switch {
	case last.stopped && wanted:
		return resumeStoppedWork
	case last.stopped:
		return setStoppedWorkAside
	case last.finished && !last.sameLaunch:
		return buildOnWork
	}
	return adoptWork
}

// position is where the worktree stands against the card's branch, which is the truth.
type position struct {
	// tip is the commit of that branch, or of the base if there is none. known is the one that the work is based on.
	tip, known string
	// onBase is set if the card has no such branch.
	onBase bool
	// extends is set if tip contains known, takenIn if the work contains tip, and merging if its next commit will.
	extends, takenIn, merging bool
	// unresolved is set while the worktree has conflicts or an unfinished rebase.
	unresolved bool
	// keepsCommits is set if the work is in commits that are to stay as they are.
	keepsCommits bool
}

// catchUp is how the worktree gets what others have pushed.
type catchUp int

const (
	stay catchUp = iota
	// noteTip only records that the work has the tip.
	noteTip
	mergeTip
	// replayWork applies only the unpublished changes to the tip.
	replayWork
)

func planCatchUp(p position) catchUp {
	switch {
	case p.unresolved, p.known == "":
		return stay
	case !p.extends: // a merge would bring back what a person has removed
		return replayWork
	case p.onBase:
		return stay
	case p.takenIn:
		return noteTip
	case p.merging, p.tip == p.known:
		return stay
	case p.keepsCommits:
		return mergeTip
	}
	return replayWork
}

// draft is the work that a task has left.
type draft struct {
	// rewritten is set if the agent has rewritten commits that are not its own, and conflicted if it had conflicts.
	rewritten, conflicted bool
	// refused is set if a commit of the work could not be published, and the task or a person has worked on it since.
	refused bool
	// named is set if the agent has supplied a commit message, and committed if it has left nothing to commit.
	named, committed bool
}

// planFold reports whether the unpublished commits are folded into one, so that only their files count.
func planFold(d draft) bool {
	tainted := d.rewritten || d.conflicted || d.refused
	renamed := d.named && d.committed
	return tainted || renamed
}

// outcome is the committed work, against the card's branch on origin.
type outcome struct {
	// pushed is set if origin has that branch, and news if it lacks a commit of the work.
	pushed, news bool
	// empty is set if the work does not differ from the base.
	empty bool
	// needsNone is set if the agent has said that nothing has to change, or if there is no card to ask on.
	needsNone bool
	// reworded is set if the agent has rewritten pushed commits with git, and squash if it asks to replace them.
	reworded, squash bool
	// mayRewrite is the flag, and sole is set if nobody else has ever pushed to the branch.
	mayRewrite, sole bool
}

// delivery is what becomes of the committed work.
type delivery int

const (
	pushWork delivery = iota
	squashAndPush
	// pushUnrewritten pushes the changed files, and says that the pushed commits stay.
	pushUnrewritten
	// describeOnly updates the pull request without a push.
	describeOnly
	endUnchanged
	askWhatToDo
	askHowToReword
)

func planDelivery(o outcome) delivery {
	outdatesBranch := o.pushed && o.news
	maySquash := !o.pushed || (o.mayRewrite && o.sole)
	wantsRewrite := o.pushed && (o.squash || o.reworded)
	switch {
	case o.empty && o.needsNone && !outdatesBranch:
		return endUnchanged
	case o.empty:
		return askWhatToDo
	case o.squash && maySquash:
		return squashAndPush
	case wantsRewrite && o.news:
		return pushUnrewritten
	case wantsRewrite:
		return askHowToReword
	case o.news:
		return pushWork
	}
	return describeOnly
}

// fault is why work is not published as it is. The values are stored.
type fault string

const (
	// A person may allow work with these.
	failedCheck       fault = "check"
	largeFile         fault = "size"
	bulkFiles         fault = "bulk"
	droppedMerge      fault = "dropped"
	protectedChange   fault = "protected"
	untouchedConflict fault = "untouched"
	// These have to be fixed.
	forbidden    fault = "forbidden"
	rejectedPush fault = "rejected"
	// blockedPush is a push that origin rejects for a reason that only a person can remove.
	blockedPush fault = "blocked"
	newConflict fault = "conflict"
	redBase     fault = "base"
	newComment  fault = "comment"
)

// repairsMax is how often an agent gets its work back before a person is asked.
const repairsMax = 2

// remedy is what happens after a fault.
type remedy int

const (
	failRun remedy = iota
	// handBack prompts the agent, and counts as a repair. handOver does so for what others have caused.
	handBack
	handOver
	askPerson
)

func planRemedy(f fault, hasAgent bool, repairs int) remedy {
	switch {
	case f == protectedChange, f == untouchedConflict:
		return askPerson
	case !hasAgent:
		return failRun
	case f == blockedPush:
		return askPerson
	case f == newConflict, f == newComment, f == redBase:
		return handOver
	case repairs < repairsMax:
		return handBack
	}
	return askPerson
}
