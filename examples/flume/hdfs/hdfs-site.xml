<!-- One NameNode, which stores the file names, and one DataNode, which stores the file contents. -->
<configuration>
  <property><name>dfs.replication</name><value>1</value></property>
  <!-- Listen only on the loopback interface. Port 0 selects a free port. -->
  <property><name>dfs.namenode.http-address</name><value>127.0.0.1:${env.HDFS_PAGE_PORT}</value></property>
  <property><name>dfs.datanode.hostname</name><value>127.0.0.1</value></property>
  <property><name>dfs.datanode.address</name><value>127.0.0.1:0</value></property>
  <property><name>dfs.datanode.ipc.address</name><value>127.0.0.1:0</value></property>
  <property><name>dfs.datanode.http.address</name><value>127.0.0.1:0</value></property>
</configuration>
