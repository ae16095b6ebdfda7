<!-- The server and the Java driver need different versions of some libraries, so each is a profile with a folder of its own. -->
<project><modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>trials</artifactId><version>1</version>
<profiles>
<profile><id>server</id><dependencies>
<dependency><groupId>org.apache.cassandra</groupId><artifactId>cassandra-all</artifactId><version>5.0.9</version></dependency>
</dependencies></profile>
<profile><id>driver</id><dependencies>
<dependency><groupId>org.apache.cassandra</groupId><artifactId>java-driver-core</artifactId><version>4.19.4</version></dependency>
</dependencies></profile>
</profiles></project>
