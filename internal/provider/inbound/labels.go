package inbound

import (
	"context"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// censusRepositoriesMax is up to how many repositories a hook's labels are listed.
	censusRepositoriesMax = 100
	// censusLabelsMax is how many labels are remembered.
	censusLabelsMax = 5000
)

// labelCensus finds the labels that a hook's repositories once had, and that none of them has now.
type labelCensus struct {
	// present has the labels that the tracker has shown in this pass, and mirrored those that it reported earlier.
	present, mirrored labelSet
	// unread counts the repositories whose labels have not been listed. Without any, it stays 1.
	unread int
	// byGroup has the labels of each listed repository, as in provider.LabelGrouper.
	byGroup map[string]map[string][]string
}

// labelSet has up to censusLabelsMax folded names.
type labelSet map[string]bool

func (s labelSet) add(names ...string) {
	for _, name := range names {
		if len(s) < censusLabelsMax && len(name) <= tracker.LabelMaxBytes {
			s[tracker.Fold(mirror.Clean(name))] = true
		}
	}
}

// begin returns the tasks that list the labels.
func (l *labelCensus) begin(repos []string) (tasks []*passTask) {
	*l = labelCensus{present: labelSet{}, mirrored: labelSet{}, unread: max(1, len(repos)), byGroup: make(map[string]map[string][]string)}
	if len(repos) > censusRepositoriesMax {
		return nil
	}
	for _, repo := range repos {
		tasks = append(tasks, &passTask{name: "the labels of " + repo, repo: repo, step: func(ctx context.Context, c *Comparison) (bool, error) {
			byGroup, err := c.listLabels(ctx, repo)
			if err != nil {
				return false, err
			}
			for _, names := range byGroup {
				l.present.add(names...)
			}
			l.byGroup[repo] = byGroup
			l.unread--
			return true, nil
		}})
	}
	return tasks
}

// count adds the labels of an issue, and those of its card before the repair.
func (l *labelCensus) count(card *tracker.Card, issue *provider.Issue) {
	l.mirrored.add(mirror.LabelNames(card)...)
	for _, label := range issue.Labels {
		l.present.add(label.Name)
	}
}

// result returns the next Labels and Vanished. No label vanishes unless all lists are complete.
func (l *labelCensus) result(last *trigger.HookComparison) (labels, vanished []string) {
	known := maps.Clone(l.mirrored)
	known.add(last.Labels...)
	present := maps.Clone(l.present)
	absent := labelSet{}
	if l.unread == 0 && len(l.present) < censusLabelsMax {
		absent = known
	} else {
		present.add(slices.Collect(maps.Keys(known))...)
	}
	absent.add(last.Vanished...)
	maps.DeleteFunc(absent, func(name string, _ bool) bool { return l.present[name] })
	return slices.Sorted(maps.Keys(present)), slices.Sorted(maps.Keys(absent))
}

// listLabels returns a repository's labels as a provider.LabelGrouper does.
func (c *Comparison) listLabels(ctx context.Context, repo string) (map[string][]string, error) {
	if c.Grouper != nil {
		return c.Grouper.LabelsByGroup(ctx, repo)
	}
	names, err := c.Source.Labels(ctx, repo)
	return map[string][]string{"": names}, err
}

// groups returns the next LabelGroups. A repository whose list has failed keeps its groups.
func (l *labelCensus) groups(last *trigger.HookComparison) (groups []trigger.HookLabelGroup) {
	room := censusLabelsMax
	add := func(group trigger.HookLabelGroup) {
		if len(group.Labels) <= room {
			room -= len(group.Labels)
			groups = append(groups, group)
		}
	}
	for _, repo := range slices.Sorted(maps.Keys(l.byGroup)) {
		for _, id := range slices.Sorted(maps.Keys(l.byGroup[repo])) {
			if id != "" {
				add(trigger.HookLabelGroup{Repository: repo, Labels: l.byGroup[repo][id]})
			}
		}
	}
	for _, group := range last.LabelGroups {
		if l.unread > 0 && l.byGroup[group.Repository] == nil {
			add(group)
		}
	}
	return groups
}
