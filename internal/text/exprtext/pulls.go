package exprtext

// PullFiles is the list of the paths that a pull request changes.
const PullFiles Path = "card.pull_request.files"

// PullPaths are the fields of a card that is a pull request.
var PullPaths = []Path{"card.pull_request", "event.before.pull_request"}

// LockPaths say whether a card's conversation is locked.
var LockPaths = []Path{"card.locked", "event.before.locked"}
