internal import FoundationEssentials

/// Converts octets to the type that generated code uses.
func data(_ octets: [UInt8]) -> Data { Data(octets) }
