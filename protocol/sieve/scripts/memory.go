package scripts

// CompileMemory estimates the most memory that it takes to compile a script of sizeBytes.
func CompileMemory(sizeBytes int) int64 { return 100 * int64(sizeBytes) }

// SendingMemory estimates the memory for compiling, one at a time, the scripts that redirect or notify.
func (x *Index) SendingMemory() (most int64) {
	for _, s := range x.Scripts {
		if s.Sends {
			most = max(most, CompileMemory(s.SizeBytes))
		}
	}
	return most
}
