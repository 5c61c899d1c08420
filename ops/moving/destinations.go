package moving

// Destinations returns a source's folders with the names and uses that an import gives them. An
// Excluder needs them, because an exclusion pattern may name the destination, such as "Junk".
func Destinations(folders []Folder) []Folder { return assignUses(folders) }
