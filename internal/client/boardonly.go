package client

// If a change of cards has BoardOnlyHeader set to ReportBoardOnly, its response has that header for each part that
// does not reach the tracker.
const (
	BoardOnlyHeader = "Triggerd-Board-Only"
	ReportBoardOnly = "report"
)

// OnBoardOnly returns a client that calls report for each part of its changes that stays on the board.
func (c *Client) OnBoardOnly(report func(note string)) *Client {
	reporting := *c
	reporting.boardOnly = report
	return &reporting
}
