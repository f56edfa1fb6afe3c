"""Real servers on loopback. Providers reach each one through a relay that can inject faults."""
