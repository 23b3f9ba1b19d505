// Runs librdkafka's mock broker, which its authors test with, as a standalone server. It shows the
// client's own limit. It keeps only the last few megabytes of a partition, so a topic cannot be
// read from the beginning.
//
//   mock [TOPIC=PARTITIONS ...]
//
// Other topics are created with 4 partitions by the first Metadata request that names them. Prints
// `listening PORT` and stops on SIGTERM.
#include <librdkafka/rdkafka.h>
// librdkafka requires this include order.
#include <librdkafka/rdkafka_mock.h>
#include <signal.h>

#include "../load/result.h"

static void makeTopic(rd_kafka_mock_cluster_t *cluster, char *argument) {
  char *equals = strchr(argument, '=');
  if (equals == NULL) fail("a topic is NAME=PARTITIONS, not '%s'", argument);
  *equals = 0;
  int partitions = (int)numberOf(argument, equals + 1, 1);
  rd_kafka_resp_err_t error = rd_kafka_mock_topic_create(cluster, argument, partitions, 1);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) fail("%s: %s", argument, rd_kafka_err2str(error));
}

int main(int count, char **arguments) {
  sigset_t ending;
  sigemptyset(&ending);
  sigaddset(&ending, SIGTERM);
  sigaddset(&ending, SIGINT);
  // Block the signal before librdkafka starts its threads, so that they inherit the mask.
  sigprocmask(SIG_BLOCK, &ending, NULL);
  char why[512];
  rd_kafka_conf_t *conf = rd_kafka_conf_new();
  // The mock needs a client handle, which would otherwise warn that it has no broker.
  rd_kafka_conf_set(conf, "log_level", "3", why, sizeof why);
  rd_kafka_t *host = rd_kafka_new(RD_KAFKA_PRODUCER, conf, why, sizeof why);
  if (host == NULL) fail("%s", why);
  rd_kafka_mock_cluster_t *cluster = rd_kafka_mock_cluster_new(host, 1);
  if (cluster == NULL) fail("librdkafka cannot start its mock broker");
  for (int i = 1; i < count; i++) makeTopic(cluster, arguments[i]);
  const char *servers = rd_kafka_mock_cluster_bootstraps(cluster);
  const char *colon = strrchr(servers, ':');
  if (colon == NULL) fail("librdkafka's mock broker listens on '%s'", servers);
  printf("listening %s\n", colon + 1);
  fflush(stdout);
  int signal;
  sigwait(&ending, &signal);
  rd_kafka_mock_cluster_destroy(cluster);
  rd_kafka_destroy(host);
  return 0;
}
