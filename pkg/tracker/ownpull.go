package tracker

// KindPushed events report to a pull request's own card that its changed files may differ. Their Notice.Result is
// PushOpened, PushNewHead or PushRetargeted. They count as events of the pull request's author, and approve no text.
const KindPushed Kind = "pull_request.pushed"

// These are the results of a KindPushed.
const (
	PushOpened     = "opened"
	PushNewHead    = "pushed"
	PushRetargeted = "retargeted"
)

// PullFields has the fields of a card that is a pull request. Like Planning, only the tracker changes them.
type PullFields struct {
	Draft     bool   `json:"draft,omitempty" doc:"the pull request is a draft"`
	Merged    bool   `json:"merged,omitempty" doc:"the pull request is merged"`
	Base      string `json:"base,omitempty" doc:"the branch that receives the changes"`
	Head      string `json:"head,omitempty" doc:"the branch that has the changes"`
	Additions int64  `json:"additions,omitempty" doc:"the number of added lines"`
	Deletions int64  `json:"deletions,omitempty" doc:"the number of deleted lines"`
}

// Known reports whether the fields have been read. Each pull request has a base.
func (p PullFields) Known() bool { return p.Base != "" }

// Limits of PullFiles.
const (
	PullFilesMax      = 3000
	PullFilesMaxBytes = 512 << 10 // of all paths together
)

// PullFiles has the paths that a pull request changes. Cards and events share the value, so it is replaced and never
// modified.
type PullFiles struct {
	Paths []string `json:"paths,omitempty"`
	// TooMany is set instead of Paths if they exceed a limit.
	TooMany bool `json:"too_many,omitempty"`
}

// size returns the bytes of all paths. f may be nil.
func (f *PullFiles) size() (bytes int) {
	if f == nil {
		return 0
	}
	for _, path := range f.Paths {
		bytes += len(path)
	}
	return bytes
}

// IsPullRequest reports whether the card mirrors a pull request. x is nil for a local card.
func (x *External) IsPullRequest() bool { return x != nil && x.PullRequest }
