<!-- One NameNode, which knows the names of the files, and one DataNode, which has their bytes. -->
<configuration>
  <property><name>dfs.replication</name><value>1</value></property>
  <!-- For this machine only; port 0 is any free one. -->
  <property><name>dfs.namenode.http-address</name><value>127.0.0.1:${env.HDFS_PAGE_PORT}</value></property>
  <property><name>dfs.datanode.hostname</name><value>127.0.0.1</value></property>
  <property><name>dfs.datanode.address</name><value>127.0.0.1:0</value></property>
  <property><name>dfs.datanode.ipc.address</name><value>127.0.0.1:0</value></property>
  <property><name>dfs.datanode.http.address</name><value>127.0.0.1:0</value></property>
</configuration>
