package launch

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Launcher launches bots of all kinds. It is safe for concurrent use.
type Launcher struct {
	http   *HTTP
	broker *broker
	kinds  map[trigger.BotKind]trigger.Launcher
}

var (
	_ trigger.Launcher = (*Launcher)(nil)
	_ trigger.Follower = (*Launcher)(nil)
	_ trigger.Stopper  = (*Launcher)(nil)
)

// New returns a launcher for bots of all kinds.
func New(params HTTPParams) *Launcher {
	h := NewHTTP(params)
	b := &broker{http: h}
	return &Launcher{h, b, kinds(h, b)}
}

// HTTP returns what the launcher sends requests with.
func (l *Launcher) HTTP() *HTTP { return l.http }

// Close drops idle connections.
func (l *Launcher) Close() {
	l.http.Close()
	l.broker.idle.closeAll()
}

// kinds returns the launchers of all kinds. Those that use HTTP share the connections of h.
func kinds(h *HTTP, b *broker) map[trigger.BotKind]trigger.Launcher {
	return map[trigger.BotKind]trigger.Launcher{
		trigger.BotHTTP:   h,
		trigger.BotSlack:  slack{h},
		trigger.BotGitHub: &gitHub{h},
		trigger.BotPull:   nil, // the engine hands its launches out
		trigger.BotEcho:   echo{},
		trigger.BotAMQP:   b,
	}
}

// Follow implements trigger.Follower.
func (l *Launcher) Follow(ctx context.Context, r trigger.LaunchRequest) (trigger.Report, error) {
	f, ok := l.kinds[r.Bot.KindOf()].(trigger.Follower)
	if !ok {
		return trigger.Report{}, fmt.Errorf("this version can't query runs of bots of the kind %q", r.Bot.Kind)
	}
	return f.Follow(ctx, r)
}

// Stop implements trigger.Stopper.
func (l *Launcher) Stop(ctx context.Context, r trigger.LaunchRequest) error {
	s, ok := l.kinds[r.Bot.KindOf()].(trigger.Stopper)
	if !ok {
		return fmt.Errorf("this version can't stop runs of bots of the kind %q", r.Bot.Kind)
	}
	return s.Stop(ctx, r)
}

// Launch implements trigger.Launcher.
func (l *Launcher) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	k, ok := l.kinds[r.Bot.KindOf()]
	if !ok {
		return trigger.Launched{}, &trigger.LaunchError{Message: fmt.Sprintf("this version can't launch bots of the kind %q", r.Bot.Kind), Definite: true}
	}
	return k.Launch(ctx, r)
}
