description: Service account for deployment tools in other clusters
default: enabled
