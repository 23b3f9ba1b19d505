<!-- The address of the file system and the data directory of its servers. run.sh sets the variables. -->
<configuration>
  <property><name>fs.defaultFS</name><value>hdfs://127.0.0.1:${env.HDFS_PORT}</value></property>
  <property><name>hadoop.tmp.dir</name><value>${env.HDFS_DIR}</value></property>
</configuration>
