package exceptions

// percentMax has the share of its checks in which each exception may apply. Each comment says how often the exception
// applied in a sample, which had random seeds unless a comment names one.
var percentMax = map[string]int{
	// The generated stories in policies.
	"beganWithWarning":      2,  // 0 of 23
	"briefState":            65, // 655 of 1,264
	"cancelsOut":            30, // 1,533 of 7,302
	"changedAgain":          40, // 881 of 3,372
	"changesResult":         2,  // 1 of 2,639
	"closedAgainUnseen":     2,  // 0 of 181
	"contestedWrite":        30, // 351 of 1,888
	"continuesByHand":       20, // 1 of 1
	"crossedByList":         2,  // 0 of 4,197
	"crossedComment":        10, // 71 of 2,633
	"crossedLastChange":     5,  // 61 of 2,507
	"decidedSince":          30, // 109 of 726
	"deliveredAfter":        20, // 3 of 8
	"doneForAnother":        2,  // 0 of 2,547
	"editedBeforeCard":      2,  // 17 of 6,239
	"endedBeforeGreeting":   15, // 23 of 432
	"followsEarlierWarning": 20, // 1 of 23
	"guardEnded":            10, // 15 of 420
	"heldForOutsider":       15, // 5 of 130
	"interruptedPause":      85, // 1,097 of 1,416
	"lostCrossing":          2,  // 0 of 1,264
	"mayFollowWarning":      20, // 0 of 5
	"onlyHistoryAnswers":    20, // 7 of 23
	"passedByLaterAction":   2,  // 1 of 409
	"replacedAssignee":      5,  // 32 of 2,507
	"retitledAgain":         20, // no check in 73 scenes
	"skippedMove":           5,  // 2 of 382
	"traceless":             10, // 16 of 526
	"trueOnlyOnCard":        2,  // 1 of 544
	"unordered":             15, // 34 of 582
	"yieldedMove":           10, // 1,061 of 23,603

	// The pull requests, mistakes, chains and gaps in policies.
	"awaitsSecondRound":           2,  // 0 of 96
	"changedByPolicy":             20, // 2 of 28
	"commentInDoubt":              2,  // 0 of 108
	"followsResume":               60, // 6 of 23
	"isCanceled":                  2,  // 0 of 72
	"isUndone":                    60, // 411 of 856
	"lostSecondWarning":           2,  // 3 of 672
	"reopenedSoon":                75, // 27 of 51
	"wasClearedWithoutConnection": 2,  // 2 of 514

	// The mishaps in policies.
	"awaitsRetry":            15, // 18 of 394
	"closeOvertookLostLabel": 2,  // 0 of 41
	"closedAsDropped":        2,  // 0 of 23
	"closedWithoutCard":      5,  // 2 of 396
	"crossedClose":           2,  // 0 of 272
	"mayDiffer":              60, // 135 of 394
	"pausedByRename":         30, // 44 of 298
	"replyArrivedWithinSwap": 2,  // 0 of 14
	"reportedDifference":     10, // 12 of 394
	"seemedDeleted":          5,  // 6 of 376
	"unseenRename":           2,  // 0 of 272
	"unwrittenComment":       5,  // 14 of 788

	// The histories in application and postgresapp. Two samples are in that order.
	"crossedBoardChange": 25, // 111 of 1,296 on declared boards
	"crossedTimer":       10, // 81 of 1,950, and 11 of 267
	"earlyTimer":         2,  // 0 of 1,950, and 0 of 267
	"keptRowAtReturn":    2,  // 0 of 1,974 on declared boards, and 13 of 914 with the seed 6201093922388302083
	"moveMayBeLost":      5,  // 0 of 532, and 7 of 1,507
	"overtakenChange":    5,  // 3 of 850, with the seed 1
	"repeatedMove":       2,  // 0 of 532, and 0 of 1,506
	"repeatedTimer":      15, // 0 of 1,950, and 15 of 267
	"timerNotRestarted":  2,  // 0 of 113
	"unappliedCommit":    30, // 2,023 of 13,652
	"unseenLeaving":      10, // 72 of 1,950, and 3 of 267

	// The simulations and properties in enginetest.
	"disabledTrigger": 10, // 57 of 1,632
	"discardedRow":    5,  // 33 of 3,483
	"endedRow":        50, // 1,032 of 3,483
	"mayBeDiscarded":  50, // 1,714 of 5,032
	"rowInDoubt":      2,  // 7 of 3,483
	"unansweredCall":  15, // 317 of 4,355

	// One round of TestChaos, and the cuts of the unsafe bot's story, each with the seed 1.
	"deletedBeforeLaunch": 40, // 11 of 67
	"unansweredRequest":   30, // 19 of 223
	"unsentInDoubt":       2,  // 1 of 203

	// The generated plans, the previews, and the stories of GitHub's webhooks.
	"emptyPlan":    20, // 2 of 24
	"outrunLaunch": 2,  // 0 of 67
	"shownByMove":  2,  // 0 of 258
}
