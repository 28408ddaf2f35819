package declared

import "github.com/triggerd/triggerd/pkg/tracker"

// Zone returns the time zone of the declared ones among some boards. It returns "" if those have none, or differ.
func Zone(boards []*tracker.Board) (zone string) {
	for _, board := range boards {
		if !board.IsDeclared() {
			continue
		}
		if board.Declared.TimeZone == "" || (zone != "" && zone != board.Declared.TimeZone) {
			return ""
		}
		zone = board.Declared.TimeZone
	}
	return zone
}
