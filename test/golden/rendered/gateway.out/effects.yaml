objects: []
events: []
