package provider

import (
	"context"
	"errors"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Forge is a Provider that hosts repositories. The runner and `triggerd init` know forges only by this interface.
type Forge interface {
	Provider
	// Publisher returns the client for the server at a web address. It sends no request, and has no token yet.
	Publisher(server string) Publisher
}

// ForgeInfo says how a Forge is detected and set up.
type ForgeInfo struct {
	// Hosted reports whether an address alone shows that a server is this forge. It may be nil.
	Hosted func(server string) bool
	// Probe asks a server, without a token, and returns the name of its provider; "" if it is not recognized. The
	// error says that the server can't be asked now. It is nil if the probe of a related forge finds this one too.
	Probe func(ctx context.Context, server string) (name string, _ error)
	// DefaultHost is the host of a repository that is named without one, unless the variable HostEnv names another.
	DefaultHost, HostEnv string
	// Dir is the directory of a repository that has its pull request template.
	Dir string
	// SubPaths is set if a server's address can have a path.
	SubPaths bool
	// OwnRoute is set if the forge is connected by the API's route with its name, and then sends a first webhook.
	OwnRoute bool
}

// Publisher calls a forge from a user's machine. Repositories are OWNER/NAME. An error that is not the request's
// own fault is a *rest.Error, and no request precedes its Until. After SignIn, it is safe for concurrent use.
type Publisher interface {
	Info() Info
	// Server returns the forge's web address, and Has reports whether a page is on it.
	Server() string
	Has(page string) bool

	Token() *Token
	// Advice says what a token needs. project is set if the board is a project.
	Advice(project bool) Advice
	// SignIn finds the token, and checks that it may write to a repository.
	SignIn(ctx context.Context, repository string) (Account, error)
	// Page returns the URL of a repository as the forge spells it. The error may be ErrDenied or ErrIssuesOff.
	Page(ctx context.Context, repository string) (string, error)

	// Get returns a pull request; nil if there is none with that number.
	Get(ctx context.Context, repository string, number int64) (*Pull, error)
	// Find returns the newest pull request of a branch, in any state; nil if there is none.
	Find(ctx context.Context, repository string, head Head) (*Pull, error)
	// Open opens a pull request, or returns the one that the branch already has.
	Open(ctx context.Context, p OpenParams) (*Pull, error)
	// Edit changes the fields of a pull request that are not empty. The forge may trim or shorten them.
	Edit(ctx context.Context, repository string, number int64, text PullText) error
	// RequestReview asks a person for a review, also one who has already reviewed.
	RequestReview(ctx context.Context, repository string, number int64, login string) error

	// IsAttachment reports whether a link leads to a file of an issue or comment, and Download returns its first bytes.
	IsAttachment(link string) bool
	Download(ctx context.Context, link string, maxBytes int) ([]byte, error)
}

// ErrDenied says that a repository does not exist, or that the token may not see it.
var ErrDenied = errors.New("access is denied")

// ErrIssuesOff says that a repository's issues are turned off, as those of a new fork are.
var ErrIssuesOff = errors.New("turned off")

// Advice is about a token that a connection and a runner share.
type Advice struct {
	// Create says how to get one, without a final period. Permissions completes "For the whole workflow, ".
	Create, Permissions string
	// Nameless says why an Account may have no Login.
	Nameless string
}

// Account is the account of a token, and a repository as the forge names it.
type Account struct {
	// Login is empty if the token may not read it.
	Login      string
	Repository string
}

// Pull is a pull request as its publisher sees it.
type Pull struct {
	Number           int64
	URL, Title, Body string
	Head             Head
	// Base is the branch into which it is merged.
	Base  string
	State tracker.PullState
}

// Ended reports whether the pull request was merged or closed. It may be nil.
func (p *Pull) Ended() bool { return p != nil && p.State != tracker.PullOpen }

// BranchIn returns the pull request's branch; "" if that is not in the repository, but in a fork.
func (p *Pull) BranchIn(repository string) string {
	if !strings.EqualFold(p.Head.Repository, repository) {
		return ""
	}
	return p.Head.Branch
}

// Head is the branch of a pull request, and the repository that has it.
type Head struct{ Repository, Branch string }

// OpenParams describes a new pull request.
type OpenParams struct {
	Repository        string
	Head              Head
	Base, Title, Body string
}

// PullText is the title and the description of a pull request.
type PullText struct{ Title, Body string }
