# This add-on has no objects of its own: helm installs the charts.
