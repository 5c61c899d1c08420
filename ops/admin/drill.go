package admin

// DrillRequest starts a failover drill (method "drill.start").
type DrillRequest struct {
	// Restore also restores a sample from the newest backup and compares it with the live data.
	Restore bool `json:"restore,omitempty"`
	// TimeoutSeconds is how long the stopped node may take to serve again; 0: the setting drill.timeout.
	TimeoutSeconds int `json:"timeout_seconds,omitempty"`
	// Attended interrupts the drill if the client stops calling "drill.show" with the drill's id.
	Attended bool `json:"attended,omitempty"`
}

// DrillQuery asks for the state of the drills (method "drill.show").
type DrillQuery struct {
	Attending string `json:"attending,omitempty"` // the id of the drill that the client waits for
}
