#include "base/histogram.h"

const struct histogram_scale histogram_own_scale = {
    15, {50, 100, 250, 500, 1000, 2500, 5000, 10000, 25000, 50000, 100000, 250000, 500000, 1000000, 5000000}};

const struct histogram_scale histogram_call_scale = {
    11, {5000, 10000, 25000, 50000, 100000, 250000, 500000, 1000000, 2500000, 5000000, 10000000}};

const struct histogram_scale histogram_disk_scale = {
    14, {1000, 2000, 4000, 8000, 16000, 32000, 64000, 128000, 256000, 512000, 1024000, 2048000, 4096000, 8192000}};

const struct histogram_scale histogram_network_scale = {
    16, {100, 200, 400, 800, 1600, 3200, 6400, 12800, 25600, 51200, 102400, 204800, 409600, 819200, 1638400, 3276800}};
