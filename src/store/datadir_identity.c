#include "store/datadir.h"
